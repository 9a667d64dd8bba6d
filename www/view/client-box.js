// The clients that have a box: those of a lesson or of a run without load, with their latest requests, and the one below
// the queues that the reader or the headline has chosen. Where shards matter, each shows its map. Part of the scene.

import { nothing, svg } from '../vendor/lit-html.js';
import { MAP_HEIGHT } from './heights.js';
import { drawMap } from './map.js';
import { fitting, widthOf } from './measure.js';

/** @import { Client, Focus, RequestLine, State, View } from '../types.d.ts' */
/** @import { Box, Geometry } from './geometry.js' */

/**
 * `client` is missing if the box stands for all clients, and has no map. `note` has the wordings at the end of the title.
 * @typedef {{ client?: Client, title: string, about?: string, note: string[], isBad: boolean, requests: RequestLine[] }} Content
 */

const MARGIN = 8;

/**
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 * @param {Focus | null} focus
 */
export function drawClientBoxes(view, geometry, state, focus) {
  const { clientBox, size } = geometry;
  const { requests = [], reach = [] } = (clientBox && state.commentary?.client) || {};
  const isBad = reach.length > 0;
  if (clientBox && size.mapsOf.length === 0)
    return drawBox(
      { title: 'client', note: reach, isBad, requests },
      clientBox,
      view,
      geometry,
      state,
    );
  const clients = view.clients.filter(({ id }) => size.mapsOf.includes(id));
  return clients.map((client) => {
    const isOld = client.routes.some(({ stale }) => stale);
    const note = isBad ? reach : isOld ? ['its map is outdated', 'old map'] : ['its map'];
    const content = {
      client,
      title: `client ${client.id}`,
      about: clientBox ? '' : activityOf(client, view, state, focus),
      note,
      isBad,
      requests: requests.filter((it) => it.client === client.id),
    };
    return drawBox(content, geometry.boxOfClient(client.id), view, geometry, state);
  });
}

/**
 * What a client in a queue is doing. Its messages to nodes have no curves, so this has the words of a reply.
 * @type {(client: Client, view: View, state: State, focus: Focus | null) => string}
 */
function activityOf({ id, target }, view, { requests }, focus) {
  const request = requests.find(({ client }) => client === id);
  const reply = view.messages.find(({ to }) => to === `c${id}`);
  const words = focus?.labels.find(([message]) => message === reply?.id)?.[1];
  if (reply && words) return `gets “${words}” from ${reply.from}`;
  const lookup = view.messages.find(({ from, kind }) => from === `c${id}` && kind === 'placement');
  if (!request) return '';
  if (lookup) return `asks ${lookup.to} where key ${request.key} is`;
  return `asks ${target ? `n${target} ` : ''}for key ${request.key}`;
}

/** @type {(content: Content, box: Box, view: View, geometry: Geometry, state: State) => unknown} */
function drawBox(
  { client, title, about = '', note, isBad, requests: all },
  box,
  view,
  geometry,
  { selection },
) {
  const { x, y, w } = box;
  const mapH = client ? MAP_HEIGHT : 0;
  const [room, h] = [w - 2 * MARGIN, box.h - mapH];
  // A narrow box has two lines for each request.
  const isNarrow = w < 260;
  const size = isNarrow ? 11 : 12;
  const fit = Math.max(1, Math.floor((h - 5.9) / 15));
  const step = isNarrow ? 15 : Math.min(20, Math.max(15, h - 6) / Math.min(5, fit));
  const lines = Math.floor((h - 5.9) / step) - 1;
  const requests = all.slice(-Math.max(1, isNarrow ? Math.floor(lines / 2) : lines));
  const nameW = isNarrow ? 0 : Math.max(...requests.map(({ name }) => widthOf(name, size)));
  const baseline = (/** @type {number} */ line) =>
    y + 7 + (line + 0.5) * step + (line > 0 ? mapH : 0);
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
  const id = client?.id ?? 1;
  const aboutX = MARGIN + widthOf(title, 12, true) + 6;
  const map = { x: x + 2.5, y: y + step + 3, w: w - 5, h: mapH - 3 };
  const hasRequests = geometry.clientBox !== null;
  return svg`<g class="client-box" data-testid=${hasRequests ? 'client' : nothing} data-pick="client:${id}" role="button" tabindex="-1" aria-pressed=${selection.kind === 'client' && selection.id === id}>
    <rect class="back" rx="7" x=${x} y=${y} width=${w} height=${box.h}></rect>
    <text class="result" x=${x + MARGIN} y=${baseline(0)}>${title}</text> <text x=${x + aboutX} y=${baseline(0)}>${about}</text>
    <text class=${isBad ? 'bad' : 'soft'} x=${x + w - MARGIN} y=${baseline(0)} text-anchor="end">${fitting(note, w - aboutX - widthOf(about, 12) - 14, 12, isBad)}</text>
    ${client ? drawMap(`c${id}`, client.routes, map, view, { leaderWord: 'ask' }) : nothing}
    ${requests.map(drawRequest)}
  </g>`;
}
