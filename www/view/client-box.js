// The one client of a lesson, or of a run without load: its latest requests with their results. Part of the scene.

import { nothing, svg } from '../vendor/lit-html.js';
import { fitting, widthOf } from './measure.js';

/** @import { ClientHistory, RequestLine } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

const MARGIN = 8;

/**
 * @param {ClientHistory | null} client
 * @param {Geometry} geometry
 * @param {boolean} isSelected
 */
export function drawClientBox(client, { clientBox: box }, isSelected) {
  if (!client || !box) return nothing;
  const { x, y, w, h } = box;
  const room = w - 2 * MARGIN;
  // A box beside the nodes is narrow, and has two lines for each request.
  const isNarrow = w < 260;
  const size = isNarrow ? 11 : 12;
  const step = isNarrow ? 15 : Math.min(20, (h - 6) / Math.min(5, Math.floor((h - 5.9) / 15)));
  const lines = Math.floor((h - 5.9) / step) - 1;
  const requests = client.requests.slice(-Math.max(1, isNarrow ? Math.floor(lines / 2) : lines));
  const nameW = isNarrow ? 0 : Math.max(...requests.map(({ name }) => widthOf(name, size)));
  const isCutOff = client.reach.length > 0;
  const baseline = (/** @type {number} */ line) => y + 3 + (line + 0.5) * step + 4;
  const drawRequest = (
    /** @type {RequestLine} */ { name, result, note, isBad, isLate },
    /** @type {number} */ i,
  ) => {
    const [first, second] = isNarrow ? [2 * i + 1, 2 * i + 2] : [i + 1, i + 1];
    const left = room - nameW - 20 - widthOf(result, size, true);
    return svg`<g class="exchange" .style=${`--size: ${size}px`}>
      <text x=${x + MARGIN} y=${baseline(first)}>${fitting([name], room, size)}</text>
      <text class="result ${isBad ? 'bad' : ''}" x=${x + MARGIN + nameW + 10} y=${baseline(second)}>${result}</text>
      <text class=${isLate ? 'bad' : 'soft'} x=${x + w - MARGIN} y=${baseline(second)} text-anchor="end">${fitting(note, left, size, isLate)}</text>
    </g>`;
  };
  return svg`<g class="client-box" data-testid="client" data-pick="client:1" role="button" tabindex="-1" aria-pressed=${isSelected}>
    <rect class="back" rx="8" x=${x} y=${y} width=${w} height=${h}></rect>
    <text class="result" x=${x + MARGIN} y=${baseline(0)}>client</text>
    <text class=${isCutOff ? 'bad' : 'soft'} x=${x + w - MARGIN} y=${baseline(0)} text-anchor="end">${fitting(isCutOff ? client.reach : client.routes, room - 44, 12, isCutOff)}</text>
    ${requests.map(drawRequest)}
  </g>`;
}
