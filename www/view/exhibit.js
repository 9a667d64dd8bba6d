// The line below the cluster. It has facts that the picture lacks: the fields of a split, its impact, or what the move
// has gained. In the classroom, and in a lesson that the reader has taken over, it offers requests and the timers' switch. Its button opens the explanation with the code.

import { AskDialog } from '../controls/ask.js';
import { GivenDialog } from '../controls/given.js';
import { buttonById, byId, setAttribute, setText } from '../dom.js';
import { awaitsFigures, FIGURES_NS } from '../engine/stops.js';
import { count, span } from '../format.js';
import { isLarge } from '../model/display.js';
import { ENDING, FIRST_VIEW, headlineOf, stopOf } from '../model/headline.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { GLYPHS } from './entries.js';

/** @import { Session } from '../session.js' */
/** @import { Excerpt, Shard, SplitEntry, State, Topic, View } from '../types.d.ts' */

/** A narrow window has no room beside the cluster for the list of captions or their details. */
const IS_NARROW = matchMedia('(max-width: 999px)');

/** A link ends at the last step of its run, which is slightly before the moment that was shared. */
const SLACK_NS = 1e7;
const MEASURING = html`<span>Measuring throughput and latency for one second…</span>`;

export class Exhibit {
  /**
   * @param {{ excerptOf(stop: string): Excerpt | undefined }} explanation
   * @param {Session} session
   */
  constructor(explanation, session) {
    this.session = session;
    this.explanation = explanation;
    this.given = new GivenDialog(session);
    this.ask = new AskDialog(session);
    this.root = byId('exhibit');
    this.evidence = byId('evidence');
    this.button = buttonById('explain');
  }

  /** @param {State} state */
  update(state) {
    if (!state.view) return;
    const stop = stopOf(state);
    setAttribute(this.root, 'data-stop', stop);
    const name = stop && stop !== FIRST_VIEW && this.explanation.excerptOf(stop)?.name;
    const ofStep = name ? `Code: ${name}()` : stop === FIRST_VIEW && 'Show the code';
    const code = state.article?.rule ? 'Show the code of this rule' : ofStep;
    this.button.classList.toggle('with-code', Boolean(code));
    setText(this.button, (!IS_NARROW.matches && code) || 'Tell me more');
    const { client, holdsTimers = false } = state.commentary ?? {};
    render(
      client && state.activity.tools(state).byHand
        ? this.#drawTools(client.nextWrite, holdsTimers, state.view, state)
        : evidenceFor(stop, state, state.view),
      this.evidence,
    );
  }

  /**
   * @param {[key: number, value: number]} write
   * @param {boolean} holdsTimers
   * @param {View} view
   * @param {State} state
   */
  #drawTools([key, value], holdsTimers, { faults, shards }, state) {
    const { session } = this;
    /** @type {(command: string, button: unknown) => unknown} */
    const ifAllowed = (command, button) => (state.commands.includes(command) ? button : nothing);
    const [shard, tools] = [shards.length === 1 && shards[0], state.activity.tools(state)];
    const repairs = faults.flatMap(({ effects, remedy }) =>
      remedy && effects.includes('blocksClients') ? [remedy[1]] : [],
    );
    const reconnect = () => session.commands.submitTogether(() => [...repairs], 'answer');
    return html`<span class="by-hand">
      ${ifAllowed('write', html`<button type="button" @click=${() => session.commands.submit({ type: 'write', key, value }, 'answer')}>Write ${value}</button>`)}
      ${ifAllowed('read', html`<button type="button" aria-label="Read key ${key}" @click=${() => session.commands.submit({ type: 'read', key }, 'answer')}>Read <span class="roomy">key ${key}</span></button>`)}
      ${tools.splitAtKey && shard && key > shard.first ? ifAllowed('split', html`<button type="button" @click=${() => session.commands.submit({ type: 'split', shard: shard.id, key }, 'answer')}>Split at key ${key}</button>`) : nothing}
      ${repairs.length > 0 && state.commands.includes('reconnect') ? html`<button type="button" title="Let the client reach all nodes again" @click=${reconnect}>Reconnect</button>` : nothing}
      ${tools.ask && shard ? html`<button type="button" aria-haspopup="dialog" aria-label="Ask the cluster" title="Who can win? Can this entry be lost?" @click=${() => this.ask.open()}>Ask <span class="roomy">the cluster</span></button>` : nothing}
      ${tools.setLogs ? html`<button type="button" aria-haspopup="dialog" @click=${() => this.given.open()}>Set the logs</button>` : nothing}
      ${ifAllowed('release_timers', html`<button type="button" class="rule timers" role="switch" aria-checked=${holdsTimers} @click=${() => (holdsTimers ? session.commands.submit({ type: 'release_timers' }, 'show') : session.commands.submit({ type: 'hold_timers' }))}><i></i>Hold timers</button>`)}
    </span>`;
  }
}

/**
 * @param {Topic} stop
 * @param {State} state
 * @param {View} view
 */
function evidenceFor(stop, state, view) {
  if (!state.activity.stage(state).hasExtras) return nothing;
  const { performance, performanceBefore } = state.sceneDetails ?? {};
  const headline = headlineOf(state);
  const isResult = awaitsFigures(headline) && (stop === 'moved' || stop === 'leads');
  if (isResult && performance) {
    if (view.timeNs + SLACK_NS < (headline?.holdsNs ?? 0)) return MEASURING;
    return performanceBefore
      ? drawFigures('Before → now:', [performanceBefore, performance])
      : html`<span>An outage disturbed the measurement, so there is nothing to compare.</span>`;
  }
  if (stop === ENDING) return drawGain(state, view);
  const entry = state.commentary?.splitEntry;
  if (entry && (stop === 'propose-split' || stop === 'split-lost')) return drawEntry(entry);
  // The four phases are about the last shard.
  const named = headlineOf(state)?.shard;
  const shard = view.shards.findLast(({ id }) => id === (named ?? id));
  if (shard && stop === 'two-shards') return drawImpact(state, view, shard);
  if (stop === FIRST_VIEW && !IS_NARROW.matches && state.sceneDetails?.keysPerCell === 1)
    return html`<span class="tip">Each cell is a key, and lights up at a write. Heartbeats refill a follower’s ring, its election timer.</span>`;
  if (!IS_NARROW.matches || !stop || isLarge(state)) return nothing;
  if (stop === FIRST_VIEW)
    return html`<span class="tip"><b>ShardScope</b> runs a real Raft cluster (OpenRaft) in this tab.</span>`;
  return stop === 'start'
    ? nothing
    : html`<span class="tip">Tap ‹ to see the earlier steps again.</span>`;
}

/** @param {SplitEntry} entry */
function drawEntry({ version, key, child, replicas }) {
  const ids = replicas.map(([node, id]) => `n${node}: r${id}`).join(', ');
  return html`<code class="fields" translate="no">${GLYPHS.split} Split { key: <b>${key}</b>, child: <b>${child}</b>, epoch: <b>${version}</b>, replicas: [<b>${ids}</b>] }</code>`;
}

/**
 * What clients noticed of the split that created a shard.
 * @param {State} state
 * @param {View} view
 * @param {Shard} shard
 */
function drawImpact({ interruptions }, { clients, timeNs }, { name, first, last, rangeSinceNs }) {
  const gaps = interruptions
    .filter((one) => one.first <= last && first <= one.last)
    .filter(({ fromNs, toNs }) => fromNs <= rangeSinceNs && rangeSinceNs <= (toNs ?? timeNs))
    .map(({ fromNs, toNs }) => Math.min(toNs ?? timeNs, timeNs) - fromNs);
  if (gaps.length === 0) return nothing;
  const hasFailed = clients.some(({ failed, unknown }) => failed + unknown > 0);
  return html`<span>${hasFailed ? nothing : html`<b>No request failed.</b>`} Writes to ${name} waited for up to <b>${span(Math.max(...gaps))}</b>.</span>`;
}

/**
 * Throughput and latency in the last second of the first phase, and in the last second up to now.
 * @param {State} state
 * @param {View} view
 */
function drawGain({ phaseEndNs }, { phase, timeNs }) {
  const [before, now] = [phase.costs.at(0), phase.costs.at(3)];
  const lastNs = phaseEndNs[4] ?? 0;
  if (!before || !now) return nothing;
  if (!phase.isComparable)
    return html`<span>A fault disturbed this run, so its phases cannot be compared.</span>`;
  if (timeNs + 1 < lastNs + FIGURES_NS) return MEASURING;
  const figures = [before, now].map((it) => ({ ...it, requestsPerSecond: it.operationsPerSecond }));
  return drawFigures('Before the split → now:', figures);
}

/**
 * @param {string} title
 * @param {import('../types.d.ts').Performance[]} figures
 */
function drawFigures(title, figures) {
  const rates = figures.map(({ requestsPerSecond }) => count(requestsPerSecond));
  const latencies = figures.map(({ latencyNs }) => (latencyNs > 0 ? span(latencyNs) : '–'));
  return html`<span>${title}</span>
    <span class="gain">throughput <b>${rates.join(' → ')}</b> requests/s</span>
    <span class="gain">median latency <b>${latencies.join(' → ')}</b></span>`;
}
