// Placement: its name, its switch, its map, and the steps of the change that it works on. Part of the scene.

import { keyRange } from '../format.js';
import { nothing, svg } from '../vendor/lit-html.js';
import { drawSwitch } from './cards.js';
import { drawMap } from './map.js';
import { fitting, widthOf } from './measure.js';
import { partOf } from './scale.js';

/** @import { Plan, Route, State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** Some words of the plan, and their look. @typedef {[text: string, look: 'title' | 'done' | 'current' | 'soft']} Part */

const GAP = 12;

/**
 * A source that does not know placement's map shows the shards as they are, without a box.
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 */
export function drawPlacement(view, geometry, state) {
  const { size, bar, placement: box } = geometry;
  if (!size.hasPlacement && !size.hasBar) return nothing;
  const known = view.placementMap.length > 0 ? view.placementMap : trueMapOf(view);
  const { orphaned = [], contested = [] } = state.sceneDetails ?? {};
  const isFirstView = size.hasBar && view.shards.length === 1 && !state.isDetailed;
  const map = drawMap(size.hasPlacement ? 'placement' : 'cluster', known, bar, view, {
    leaderWord: 'led by',
    covered: [...orphaned, ...contested],
    introduces: isFirstView && view.incidents.length === 0 && view.phase.running === 0,
  });
  const broken = drawBrokenKeys(orphaned, contested, view, geometry);
  if (!size.hasPlacement) return [map, broken];
  const isChosen = state.selection.kind === 'placement';
  return svg`<g class="card placement ${view.placementDown ? 'down' : 'well'} ${isChosen ? 'chosen' : ''}">
    <rect class="back" rx="7" x=${box.x} y=${box.y} width=${box.w} height=${box.h} data-pick="placement:0"></rect>
    <rect class="veil" rx="7" x=${box.x} y=${box.y} width=${box.w} height=${box.h}></rect>
    ${drawHead(view, geometry, state)}
  </g>${map}${broken}`;
}

/**
 * @param {View} view
 * @returns {Route[]}
 */
const trueMapOf = ({ shards }) =>
  shards.map(({ id, first, last, version, leader }) => ({
    shard: id,
    first,
    last,
    version,
    leader,
    stale: false,
    outdated: [],
  }));

/**
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 */
function drawHead({ placementDown: isDown }, geometry, { sceneDetails, selection, commands }) {
  const { placement: box, planH, font, isStacked } = geometry;
  const [left, y] = [box.x + (isStacked ? 6 : 12), box.y + planH / 2 + 4];
  const nameW = widthOf('placement', font.title, true);
  const end = left + nameW + (isDown ? widthOf(' down', font.small, true) : 0) + GAP;
  const power = { x: box.x + box.w - (isStacked ? 17 : 26), y: box.y + planH / 2 };
  const room = power.x - (isStacked ? 16 : 24) - end;
  const idle = isDown
    ? ['Its disk has this map, but nobody can look a key up here.', 'Its disk has this map.']
    : ['decides where shards live, and answers lookups', 'decides where shards live'];
  const plan = sceneDetails?.plan;
  /** @type {Part[]} */
  const parts = plan
    ? partsOf(plan, isDown, room, font.small)
    : [[fitting(idle, room, font.small), 'soft']];
  const hasSwitch = commands.includes(isDown ? 'restart_placement' : 'crash_placement');
  return svg`<g role="button" tabindex="-1" data-pick="placement:0" aria-label=${isDown ? 'placement down' : 'placement, up'} aria-pressed=${selection.kind === 'placement'}>
      <rect class="tap" rx="7" x=${box.x} y=${box.y + planH - Math.max(24, planH)} width=${end - box.x - GAP / 2} height=${Math.max(24, planH)}></rect>
      <text class="title" x=${left} y=${y}>placement<tspan class="small bad">${isDown ? ' down' : ''}</tspan></text>
    </g>
    <text class="small plan" data-testid=${plan ? 'plan' : nothing} x=${end} y=${y}>${parts.map(([text, look], i) => svg`<tspan class=${look} dx=${i > 0 ? GAP - 4 : 0}>${text} </tspan>`)}</text>
    ${hasSwitch ? drawSwitch('placement', 'placement', isDown, power, geometry) : nothing}`;
}

/**
 * As much of a plan as fits. A crash erases what placement knew about the progress.
 * @param {Plan} plan
 * @param {boolean} isDown
 * @param {number} room
 * @param {number} size of the font
 */
function partsOf({ title, reason, steps, done, others }, isDown, room, size) {
  /** @type {Part[]} */
  const all = steps.map((step, i) =>
    i < done ? [`✓ ${step}`, 'done'] : i === done ? [`▸ ${step}`, 'current'] : [step, 'soft'],
  );
  /** @type {(text: string) => Part} */
  const heading = (text) => [`${text}:`, 'title'];
  /** @type {Part[]} */
  const more = others > 0 ? [[`(+${others} more)`, 'soft']] : [];
  /** @type {Part} */
  const counter = [`${done + 1} of ${steps.length}`, 'soft'];
  const current = all.slice(done, done + 1);
  const explained = heading(reason ? `${title} (${reason})` : title);
  /** @type {Part[][]} */
  const paused = [
    [heading(title), ['paused. Its disk has this target, but not the progress.', 'soft']],
    [heading(title), ['paused', 'soft']],
    [['its change is paused', 'soft']],
    [['paused', 'soft']],
  ];
  const running = [
    [explained, ...all, ...more],
    ...(reason ? [[explained, ...current, counter]] : []),
    [heading(title), ...all],
    all,
    [heading(title), ...current, counter],
    [...current, counter],
    current,
  ];
  const widthOfPart = (/** @type {Part} */ [text, look]) =>
    widthOf(text, size, look === 'title' || look === 'current') + GAP;
  const fits = (/** @type {Part[]} */ parts) =>
    parts.reduce((sum, it) => sum + widthOfPart(it), -GAP) <= room;
  return (isDown ? paused : running).find(fits) ?? (isDown ? [] : [counter]);
}

/**
 * Marks the keys that have no owner, or two.
 * @param {[number, number][]} orphaned
 * @param {[number, number][]} contested
 * @param {View} view
 * @param {Geometry} geometry
 */
function drawBrokenKeys(orphaned, contested, view, geometry) {
  const { y, h } = geometry.bar;
  /** @type {(keys: [number, number], before: string, short: string) => unknown} */
  const draw = ([first, last], before, short) => {
    const [x = 0, end = 0] = [first, last + 1].map((key) => geometry.key(partOf(view, key)));
    const [label, w] = [`${before} ${keyRange(first, last)[0]}`, Math.max(4, end - x - 1)];
    return svg`<g class="broken-keys" role="img" aria-label=${label}><rect rx="4" x=${x} y=${y} width=${w} height=${h}></rect>
      <text x=${x + w / 2} y=${y + h / 2 + 4}>${fitting([label, short, '✕'], w - 4, 12, true)}</text></g>`;
  };
  return [
    orphaned.map((keys) => draw(keys, 'no replica has', 'no owner')),
    contested.map((keys) => draw(keys, 'two replicas have served', 'two owners')),
  ];
}
