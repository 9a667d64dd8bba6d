// The words on the messages that matter for the headline, and the crosses where messages were lost. Words stay in the
// lanes, so they cover no other text. Part of the scene.

import { renderSvg } from '../dom.js';
import { nodeAtEnd } from '../model/selection.js';
import { nothing, repeat, svg } from '../vendor/lit-html.js';
import { along, pathOf } from './geometry.js';
import { widthOf } from './measure.js';
import { curveOf, isReport, isWaiting, progressOf } from './messages.js';

/** @import { Focus, LostMessage, State, View } from '../types.d.ts' */
/** @import { Box, Curve, Geometry } from './geometry.js' */

const LABEL_HEIGHT = 17;

/**
 * Messages move between two views, so this is called in every frame.
 * @param {Focus | null} focus
 * @param {State} state
 * @param {View} view
 * @param {Geometry} geometry
 * @param {SVGGElement} root
 * @param {number[]} [open] the messages of the open call; no others get words
 */
export function drawLabels(focus, state, view, geometry, root, open) {
  /** @type {Box[]} */
  const taken = [];
  const end = geometry.card((geometry.size.order.at(-1) ?? 1) - 1).x + geometry.colW;
  /** @type {(text: string, curve: Curve, part: number, isLost: boolean) => unknown} */
  const drawLabel = (text, curve, part, isLost) => {
    const [{ x: middle, y: height }, [top, bottom]] = [along(curve, part), curve.lane];
    const [w, h] = [widthOf(text, geometry.font.small, true) + 12, LABEL_HEIGHT];
    // The words of a lost message stand before its cross, on the side of its sender.
    const back = isLost ? Math.sign(curve.to.x - curve.from.x) * (w / 2 + 9) : 0;
    const x = Math.max(geometry.left, Math.min(middle - back - w / 2, end - w));
    const y = Math.max(top, Math.min(height - h / 2, bottom - h - 4));
    const isCovered = taken.some((it) => x < it.x + it.w && it.x < x + w && Math.abs(it.y - y) < h);
    if (isCovered || bottom - top < h + 3) return nothing;
    taken.push({ x, y, w, h });
    return svg`<g class="parcel ${isLost ? 'lost' : ''}" transform="translate(${x.toFixed(1)} ${y.toFixed(1)})">
      <rect width=${w} height=${h} rx="6"></rect><text class="small" x=${w / 2} y="12.5">${text}</text>
    </g>`;
  };
  const orders = state.sceneDetails?.orders ?? [];
  const isSlow = !state.playing || state.speed <= 0.12;
  const flights = (isSlow ? [...(focus?.labels ?? []), ...orders] : []).map(([id, text]) => {
    const message =
      text && (open?.includes(id) ?? true) ? view.messages.find((it) => it.id === id) : undefined;
    const curve = message && curveOf(message, view, geometry);
    if (!message || !curve) return nothing;
    const words = isWaiting(message, state)
      ? `‖ ${text} waits`
      : withArrow(text, message.to, curve);
    return drawLabel(words, curve, progressOf(message, state), false);
  });
  const losses = (geometry.showsAllRows ? (state.sceneDetails?.lost ?? []) : []).flatMap((lost) => {
    const curve = isReport(lost, view, state) ? null : curveOf(lost, view, geometry);
    return curve ? [{ lost, curve, part: endOf(lost, curve, state, view, geometry) }] : [];
  });
  const crosses = repeat(
    losses,
    ({ lost }) => lost.id,
    ({ curve, part }) => {
      const [{ from, bend }, end] = [curve, along(curve, part)];
      const trail = {
        from,
        bend: { x: from.x + (bend.x - from.x) * part, y: from.y + (bend.y - from.y) * part },
        to: end,
      };
      return svg`<g class="loss"><path class="trail" d=${pathOf(trail)}></path>
      <g transform="translate(${end.x.toFixed(1)} ${end.y.toFixed(1)})"><path class="cross" d="M-4-4l8 8m0-8l-8 8"></path></g>
    </g>`;
    },
  );
  // Heartbeats are lost all the time, and must not hide a rarer message.
  const named = losses
    .filter(({ lost }) => focus && lost.label && !open)
    .filter(({ lost }) => !(lost.isRoutine && geometry.size.hidden.includes('terms')))
    .sort((a, b) => +a.lost.isRoutine - +b.lost.isRoutine);
  const lost = named.map(({ lost: { label }, curve, part }) =>
    drawLabel(`lost: ${label}`, curve, part, true),
  );
  renderSvg([crosses, flights, lost], root);
}

/** @type {(text: string, receiver: string, curve: Curve) => string} */
function withArrow(text, receiver, { from, to }) {
  if (Math.abs(from.y - to.y) > 2) return `${from.y > to.y ? '↑' : '↓'} ${text}`;
  const name = receiver.startsWith('c') ? 'client' : receiver;
  return from.x < to.x ? `${text} ▸ ${name}` : `${name} ◂ ${text}`;
}

/**
 * The part of its way at which a message was lost: at the first wall, at a node that is down, or else halfway.
 * @param {LostMessage} lost
 * @param {Curve} curve
 * @param {State} state
 * @param {View} view
 * @param {Geometry} geometry
 */
function endOf({ from, to, hasArrived }, curve, { sceneDetails }, view, geometry) {
  const [sender, receiver] = [nodeAtEnd(view, from), nodeAtEnd(view, to)];
  const side = sceneDetails?.sides.find(({ nodes }) => nodes.includes(sender))?.nodes;
  if (!side || !receiver || side.includes(receiver)) return hasArrived ? 0.92 : 0.5;
  const isRightwards = curve.from.x < curve.to.x;
  const { x, w } = geometry.card((side.at(isRightwards ? -1 : 0) ?? 1) - 1);
  const wallX = isRightwards ? x + w + geometry.gap / 2 : x - geometry.gap / 2;
  return (wallX - curve.from.x) / (curve.to.x - curve.from.x);
}
