// The queue of clients below each node. The first one is being served; the requests of the last ones are still in
// flight. On a phone, all queues share a line below the nodes. Part of the scene.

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
import { hue } from '../format.js';
import { svg } from '../vendor/lit-html.js';

/** @import { Client, PendingRequest, State, View } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */

/** Width of a letter, and of the margins beside a text. */
const [LETTER, MARGINS] = [5.7, 18];
/** The room for a label such as "at n1". */
const LABEL_WIDTH = 43;

/**
 * @param {string} words
 * @param {number} width
 */
export function fits(words, width) {
  return words.length * LETTER + MARGINS <= width;
}

/**
 * The clients that are waiting for a node, in queue order.
 * @param {View} view
 * @param {number} node
 */
export function queueAt({ clients }, node) {
  const rank = (/** @type {Client} */ { queuePosition }) =>
    queuePosition ?? Number.POSITIVE_INFINITY;
  return clients.filter((c) => c.target === node).sort((a, b) => rank(a) - rank(b) || a.id - b.id);
}

export class Queues {
  /** @param {SVGGElement} root */
  constructor(root) {
    /** @type {Map<number, import('./geometry.js').Box>} */
    this.places = new Map();
    this.labels = root.appendChild(createSvg('g', {}));
    this.pills = new Keyed(
      root.appendChild(createSvg('g', {})),
      (/** @type {Client} */ client) => client.id,
      (client) => new Pill(client),
    );
  }

  /** @param {number} client */
  boxOf(client) {
    return this.places.get(client);
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   * @param {State} state
   */
  update(view, geometry, { selection, requests }) {
    this.places = new Map();
    const { turned, hasLines, nodesBottom, clientH: size, width } = geometry;
    // Many dots overlap, so that the line of a phone holds them all.
    const queues = new Set(view.clients.flatMap(({ target }) => target ?? [])).size;
    const clientStep = Math.min(
      geometry.clientStep,
      (width - (queues + 1) * LABEL_WIDTH) / view.clients.length,
    );
    const labels = [];
    let x = 0;
    for (const node of hasLines ? view.nodes : []) {
      const queue = queueAt(view, node.id);
      if (turned && queue.length > 0) {
        const label = `${x === 0 ? 'clients ' : ''}at ${node.name}`;
        x += label.length * LETTER + (x === 0 ? 6 : 14);
        labels.push(
          svg`<text class="soft" text-anchor="end" x=${x - 4} y=${nodesBottom + 14}>${label}</text>`,
        );
      }
      queue.forEach(({ id }, i) => {
        const inLine = { x: x + i * clientStep, y: nodesBottom + 1, w: size, h: size };
        this.places.set(id, turned ? inLine : geometry.client(node.id - 1, i));
      });
      x += queue.length * clientStep;
    }
    renderSvg(labels, this.labels);
    this.pills.update(geometry.hasLines ? view.clients : [], (pill, client) => {
      const chosen = selection.kind === 'client' && selection.id === client.id;
      const request = requests.find((it) => it.client === client.id);
      pill.draw({ ...client, request }, view, geometry, this.places.get(client.id), chosen);
      setAttribute(pill.text, 'visibility', turned && clientStep < size - 2 ? 'hidden' : null);
    });
  }
}

class Pill {
  /** @param {Client} client */
  constructor({ id }) {
    this.tap = createSvg('rect', { class: 'tap' });
    this.back = createSvg('rect', { class: 'back', x: 0.5, y: 0.5 });
    this.name = createSvg('tspan', { class: 'name' });
    this.what = createSvg('tspan', {});
    this.text = createSvg('text', {}, this.name, this.what);
    this.element = createSvg('g', { role: 'button', tabindex: -1, 'data-pick': `client:${id}` });
    this.element.append(this.tap, this.back, this.text);
    /** @type {Geometry | null} */
    this.fitted = null;
  }

  /**
   * @param {Client & { request: PendingRequest | undefined }} client a user's application has its request only as text
   * @param {View} view
   * @param {Geometry} geometry
   * @param {import('./geometry.js').Box | undefined} box none while it waits for nothing
   * @param {boolean} chosen
   */
  draw(client, view, geometry, box, chosen) {
    const { id, pending, queuePosition, attempts, request } = client;
    const shard = view.shards.find(
      ({ first, last }) => !request || (first <= request.key && request.key <= last),
    );
    const waiting = queuePosition === null ? 'coming' : 'waits';
    const state = !box ? 'idle' : queuePosition === 0 ? 'served' : waiting;
    setAttribute(
      this.element,
      'class',
      `client ${hue(shard?.id ?? null)} ${state}${chosen ? ' chosen' : ''}`,
    );
    setAttribute(this.element, 'aria-pressed', geometry.hasDots ? null : String(chosen));
    // An idle client is hidden.
    if (!box) return;
    if (this.fitted !== geometry) this.#fit(geometry, box);
    moveTo(this.element, box.x, box.y);
    const wants = request ? ` ${request.verb}s key ${request.key}` : ` ${pending}`;
    // There is no room for longer numbers.
    const whole = attempts > 1 && attempts < 100 ? `${wants}, try ${attempts}` : wants;
    const name = `client ${id}`;
    const what = [whole, wants, ` ${pending}`].find((words) => fits(name + words, box.w)) ?? '';
    setText(this.name, geometry.hasDots ? String(id) : name);
    setText(this.what, geometry.hasDots ? '' : what);
    setName(this.element, '', name, ...(what ? [] : [whole.trim()]));
  }

  /**
   * @param {Geometry} geometry
   * @param {import('./geometry.js').Box} box
   */
  #fit(geometry, { w, h }) {
    this.fitted = geometry;
    const { hasDots, clientStep } = geometry;
    setBox(this.tap, { x: 0, y: (h - clientStep) / 2, w, h: clientStep });
    setBox(this.back, { x: 0.5, y: 0.5, w: w - 1, h: h - 1 });
    // A dot is too small to click.
    setAttribute(this.element, 'role', hasDots ? 'img' : 'button');
    this.back.setAttribute('rx', String(h / 2));
    setPosition(this.text, hasDots ? w / 2 : 11, h / 2 + 4);
    setAttribute(this.text, 'text-anchor', hasDots ? 'middle' : null);
  }
}
