// The queue of clients below each node. The first one is being served; the requests of the last ones are still in
// flight. A client whose request is refused bounces, and tries again. Part of the scene.

import {
  createSvg,
  Keyed,
  moveTo,
  renderSvg,
  setAttribute,
  setBox,
  setName,
  setPosition,
  setText,
} from '../dom.js';
import { count, hue, nodeName, span } from '../format.js';
import { nothing, svg } from '../vendor/lit-html.js';
import { fitting, widthOf } from './measure.js';

/** @import { Client, PendingRequest, State, View } from '../types.d.ts' */
/** @import { Box, Geometry } from './geometry.js' */

const BOUNCE = [{ offset: 0.35, translate: '-16px 6px' }];

export class Queues {
  /** @param {SVGGElement} root */
  constructor(root) {
    /** @type {Map<number, Box & { node: number }>} */
    this.places = new Map();
    this.labels = root.appendChild(createSvg('g', {}));
    this.pills = new Keyed(
      root.appendChild(createSvg('g', {})),
      (/** @type {Client} */ client) => client.id,
      (client) => new Pill(client),
    );
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   * @param {State} state
   * @param {boolean} animates
   */
  update(view, geometry, state, animates) {
    const clients = geometry.hasQueues ? view.clients : [];
    const before = this.places;
    this.places = new Map();
    const isBusy = view.shards.some(({ opsPerSecond }) => opsPerSecond > 0);
    // Between two attempts or two requests, a client stays where it was.
    const nodeOf = (/** @type {Client} */ { id, target, pending, ok }) =>
      target ??
      (pending || (isBusy && ok > 0)
        ? (state.sceneDetails?.lastAsked[id - 1] ??
          before.get(id)?.node ??
          view.shards[0]?.lastLeader ??
          1)
        : 0);
    const rank = (/** @type {Client} */ { queuePosition, pending }) =>
      queuePosition ?? clients.length + (pending ? 0 : 1);
    const queues = geometry.size.order.map((node) => {
      const queue = clients.filter((it) => nodeOf(it) === node).sort((a, b) => rank(a) - rank(b));
      for (const [i, { id }] of queue.entries())
        this.places.set(id, { ...geometry.client(node - 1, i), node });
      return queue.length;
    });
    this.pills.update(clients, (pill, client) => {
      const isChosen = state.selection.kind === 'client' && state.selection.id === client.id;
      const request = state.requests.find((it) => it.client === client.id);
      pill.draw({ ...client, request }, view, geometry, this.places.get(client.id), isChosen);
      if (animates && client.attempts > Math.max(1, pill.attempts)) pill.body.animate(BOUNCE, 700);
      pill.attempts = client.attempts;
      pill.element.toggleAttribute('data-subject', geometry.size.mapsOf.includes(client.id));
    });
    renderSvg(
      clients.length > 0
        ? [drawLabels(queues, view, geometry, state), this.#drawButtons(geometry)]
        : [],
      this.labels,
    );
  }

  /**
   * A dot is too small for a finger, so each queue of dots is one button, which selects its client with the lowest id.
   * @param {Geometry} geometry
   */
  #drawButtons(geometry) {
    return (geometry.dotsInLine > 0 ? geometry.size.order : []).map((node) => {
      const ids = [...this.places].flatMap(([id, place]) => (place.node === node ? id : []));
      const [{ x, y }, w] = [geometry.client(node - 1, 0), geometry.colW];
      if (ids.length === 0) return nothing;
      return svg`<g class="queue" role="button" tabindex="-1" data-pick="client:${Math.min(...ids)}" aria-label="clients at ${nodeName(node)}"><rect class="tap" rx="8" x=${x} y=${y - 7} width=${w} height="25"></rect></g>`;
    });
  }
}

/**
 * Beside each leader's queue, where a column is free: how long its clients wait. The first label also counts the
 * answers.
 * @param {number[]} queues their lengths, from left to right
 * @param {View} view
 * @param {Geometry} geometry
 * @param {State} state
 */
function drawLabels(queues, view, geometry, { sceneDetails }) {
  const { order } = geometry.size;
  const ledBy = (/** @type {number} */ node) =>
    view.shards.filter((it) => it.leader === node && it.opsPerSecond > 0);
  const isTaken = order.map((node, i) => Boolean(queues[i]) || ledBy(node).length > 0);
  const [served = 0, lastNs = 0] = sceneDetails?.served ?? [];
  // In slow motion, the age of the last answer tells a slow picture from a slow cluster.
  const [answered, age] = [`${count(served)} answered`, `${span(view.timeNs - lastNs)} ago`];
  const counts = [
    `${count(served)} requests answered, the last one ${age}`,
    `${answered}, last ${age}`,
    answered,
  ];
  let totals = served > 0 ? counts : [];
  return order.map((node, i) => {
    const side = [1, -1].find(
      (by) => isTaken[i + by] === false && (by > 0 || isTaken.indexOf(true) === i),
    );
    if (!isTaken[i] || !side) return [];
    const last = geometry.client(
      node - 1,
      Math.max(0, Math.min(geometry.dotsInLine, view.clients.length) - 1),
    );
    const next = order.find((_, at) => at > i && isTaken[at]);
    const x = side > 0 ? last.x + last.w + 8 : geometry.card(node - 1).x - 6;
    const room = side > 0 ? (next ? geometry.card(next - 1).x : geometry.width) - x - 2 : x;
    const latencyNs = Math.max(0, ...ledBy(node).map((it) => it.latencyNs));
    const at = `clients at ${view.nodes[node - 1]?.name}`;
    const waits =
      latencyNs > 0
        ? [`${at}: latency ${span(latencyNs)}`, `latency ${span(latencyNs)}`, span(latencyNs)]
        : [at];
    const hasTwoLines = Math.max(1, geometry.dotsInLine) < view.clients.length;
    const joined = totals.flatMap((total) => waits.slice(0, 2).map((wait) => `${wait} · ${total}`));
    const lines = hasTwoLines ? [waits, totals] : [[...joined, ...totals, ...waits]];
    totals = [];
    return lines.map(
      (wordings, line) =>
        svg`<text class="soft" text-anchor=${side > 0 ? 'start' : 'end'} x=${x} y=${last.y + last.h / 2 + 4 + line * geometry.clientStep}>${fitting(wordings, room, 12)}</text>`,
    );
  });
}

class Pill {
  /** @param {Client} client */
  constructor({ id }) {
    this.tap = createSvg('rect', { class: 'tap' });
    this.back = createSvg('rect', { class: 'back', x: 0.5, y: 0.5 });
    this.name = createSvg('tspan', { class: 'name' });
    this.what = createSvg('tspan', {});
    this.text = createSvg('text', {}, this.name, this.what);
    this.element = createSvg('g', {
      role: 'button',
      tabindex: -1,
      'data-pick': `client:${id}`,
      'data-testid': 'client',
    });
    this.body = createSvg('g', {}, this.back, this.text);
    this.element.append(this.tap, this.body);
    this.attempts = 0;
    /** @type {Geometry | null} */
    this.fitted = null;
  }

  /**
   * @param {Client & { request: PendingRequest | undefined }} client a user's application has its request only as text
   * @param {View} view
   * @param {Geometry} geometry
   * @param {Box & { node: number } | undefined} box none while it waits for nothing
   * @param {boolean} chosen
   */
  draw(client, view, geometry, box, chosen) {
    const { id, pending, queuePosition, attempts, request } = client;
    // A client has the colour of the shard that it believes in.
    const route = client.routes.find(({ first, last, leader }) =>
      request ? first <= request.key && request.key <= last : leader === box?.node,
    );
    const waiting = queuePosition === null ? 'coming' : 'waits';
    const state = !box ? 'idle' : queuePosition === 0 ? 'served' : waiting;
    setAttribute(
      this.element,
      'class',
      `client ${hue(route?.shard ?? (view.shards.length === 1 ? (view.shards[0]?.id ?? null) : null))} ${state}${chosen ? ' chosen' : ''}`,
    );
    setAttribute(this.element, 'aria-pressed', geometry.dotsInLine > 0 ? null : String(chosen));
    // An idle client is hidden.
    if (!box) return;
    if (this.fitted !== geometry) this.#fit(geometry, box);
    moveTo(this.element, box.x, box.y);
    const wants = !pending
      ? ' is done'
      : request
        ? ` ${request.verb}s key ${request.key}`
        : ` ${pending}`;
    // There is no room for longer numbers.
    const whole = pending && attempts > 1 && attempts < 100 ? `${wants}, try ${attempts}` : wants;
    const name = `client ${id}`;
    const hasDots = geometry.dotsInLine > 0;
    const room = box.w - 18 - widthOf(name, 12, true);
    const retry = whole === wants ? [] : [whole, ` try ${attempts}`];
    const what = hasDots ? '' : fitting([...retry, wants, ` ${pending}`], room, 12);
    setText(this.name, hasDots ? String(id) : name);
    setText(this.what, what);
    setName(this.element, '', name, ...(what ? [] : [whole.trim()]));
  }

  /**
   * @param {Geometry} geometry
   * @param {Box} box
   */
  #fit(geometry, { w, h }) {
    this.fitted = geometry;
    const [hasDots, { clientStep }] = [geometry.dotsInLine > 0, geometry];
    setBox(this.tap, { x: 0, y: (h - clientStep) / 2, w, h: clientStep });
    setBox(this.back, { x: 0.5, y: 0.5, w: w - 1, h: h - 1 });
    // A dot is too small to click.
    setAttribute(this.element, 'role', hasDots ? 'img' : 'button');
    this.back.setAttribute('rx', String(h / 2));
    setPosition(this.text, hasDots ? w / 2 : 11, h / 2 + 4);
    setAttribute(this.text, 'text-anchor', hasDots ? 'middle' : null);
  }
}
