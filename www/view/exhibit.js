// The line below the cluster. It shows the evidence for the headline: how to read the logs, a client's route table, the
// progress of the learners, or what the move has gained. Its button opens the explanation with the code.

import { buttonById, byId, setText } from '../dom.js';
import { FIGURES_NS } from '../engine/stops.js';
import { count, hue, plural, span } from '../format.js';
import { shardName } from '../selection.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { lagTexts } from './chips.js';
import { GLYPHS } from './entries.js';
import { ENDING, FIRST_VIEW, headlineOf, showsLogs, stopOf } from './headline.js';

/** @import { Client, Excerpt, Shard, SplitEntry, State, View } from '../types.d.ts' */

/** The captions that are about the learners. */
const ABOUT_LEARNERS = ['room', 'snapshot', 'add-learner', 'caught-up'];
const ABOUT_MEMBERS = ['promote', 'leave-joint', 'remove'];
/** A narrow window has no room beside the cluster for the list of captions or their details. */
const IS_NARROW = matchMedia('(max-width: 999px)');

export class Exhibit {
  /** @param {{ excerptOf(stop: string): Excerpt | undefined }} explanation */
  constructor(explanation) {
    this.explanation = explanation;
    this.root = byId('exhibit');
    this.evidence = byId('evidence');
    this.button = buttonById('explain');
  }

  /** @param {State} state */
  update(state) {
    if (!state.view) return;
    const stop = stopOf(state);
    this.root.dataset.stop = stop;
    const name = stop && stop !== FIRST_VIEW && this.explanation.excerptOf(stop)?.name;
    const code = name ? `Code: ${name}()` : stop === FIRST_VIEW && 'Show the code';
    this.button.classList.toggle('with-code', Boolean(code));
    setText(this.button, (!IS_NARROW.matches && code) || 'Tell me more');
    render(evidenceFor(stop, state, state.view), this.evidence);
  }
}

/**
 * @param {string} stop
 * @param {State} state
 * @param {View} view
 */
function evidenceFor(stop, state, view) {
  if (stop === ENDING) return drawGain(state, view);
  const entry = state.commentary?.splitEntry;
  if (entry && ['propose-split', 'split-lost'].includes(stop)) return drawEntry(entry);
  // The four phases are about the last shard.
  const named = headlineOf(state)?.shard;
  const shard = view.shards.findLast(({ id }) => id === (named ?? id));
  if (shard && stop === 'stale-route') return drawRoutes(view, shard);
  if (shard && stop === 'two-shards') return drawImpact(state, view, shard);
  if (shard && ABOUT_LEARNERS.includes(stop)) return drawLearners(view, shard);
  if (showsLogs(state)) return drawLegend(stop);
  if (stop === FIRST_VIEW && !IS_NARROW.matches && state.sceneDetails?.keysPerCell === 1)
    return html`<span class="tip">Each cell is a key. It lights up when that replica applies a write.</span>`;
  if (!IS_NARROW.matches || !stop || state.isLecture) return nothing;
  if (stop === FIRST_VIEW)
    return html`<span class="tip"><b>ShardScope</b> runs a real Raft cluster (OpenRaft) in this tab.</span>`;
  return stop === 'start'
    ? nothing
    : html`<span class="tip">Tap ‹ to see the earlier steps again.</span>`;
}

/** @param {SplitEntry} entry */
function drawEntry({ version, key, child, replicas }) {
  const ids = replicas.map(([node, id]) => `n${node}: r${id}`).join(', ');
  return html`<code class="fields">${GLYPHS.split} Split { key: <b>${key}</b>, child: <b>${child}</b>, epoch: <b>v${version}</b>, replicas: [<b>${ids}</b>] }</code>`;
}

/**
 * What clients noticed of the split that created a shard.
 * @param {State} state
 * @param {View} view
 * @param {Shard} shard
 */
function drawImpact({ interruptions }, { clients, timeNs }, { first, last, rangeSinceNs }) {
  const gaps = interruptions
    .filter((one) => one.first <= last && first - 1 <= one.last)
    .filter(({ fromNs, toNs }) => fromNs <= rangeSinceNs && rangeSinceNs <= (toNs ?? timeNs))
    .map(({ fromNs, toNs }) => Math.min(toNs ?? timeNs, timeNs) - fromNs);
  if (gaps.length === 0) return nothing;
  const hasFailed = clients.some(({ failed, unknown }) => failed + unknown > 0);
  return html`<span>${hasFailed ? nothing : html`<b>No request failed.</b>`} The split paused writes for up to <b>${span(Math.max(...gaps))}</b>.</span>`;
}

/** @param {string} stop */
function drawLegend(stop) {
  const cell = (/** @type {string} */ state, /** @type {string} */ word) =>
    html`<span><i class="key hue-0 ${state}"></i>${word}</span>`;
  const ofPhase = ABOUT_MEMBERS.includes(stop)
    ? `${GLYPHS.membership} membership`
    : `${GLYPHS.split} split`;
  const special = stop.startsWith('merge-')
    ? `${GLYPHS.freeze} freeze, ${GLYPHS.absorb} absorb`
    : ofPhase;
  return html`<b>Log entries:</b>${cell('open', 'appended')}${cell('committed', 'committed')}${cell('applied', 'applied')}${stop !== 'commit' ? html`<span>${special}</span>` : nothing}`;
}

/**
 * The route table of the client that was refused first. Until the split, it had one route for both halves.
 * @param {View} view
 * @param {Shard} child
 */
function drawRoutes(view, child) {
  const parent = view.shards.find(({ id }) => id === child.origin?.parent);
  const isUpdated = (/** @type {Client} */ { routes }) =>
    routes.some(({ shard, version }) => shard === parent?.id && version === parent.version);
  const since = (/** @type {Client} */ client) => client.sinceRouteUpdateNs ?? 0;
  const [client] = view.clients.filter(isUpdated).sort((a, b) => since(b) - since(a));
  if (!client || !parent) return nothing;
  const isNew = (/** @type {{ version: number }} */ { version }) => version >= parent.version;
  const old = {
    first: parent.first,
    last: child.last,
    shard: parent.id,
    version: parent.version - 1,
  };
  const routes = client.routes.filter(({ first }) => old.first <= first && first <= old.last);
  const route = (/** @type {typeof old | Client['routes'][number]} */ r) =>
    html`<span class="route ${hue(r.shard)} ${isNew(r) ? '' : 'stale'}">${shardName(view, r.shard)} ${r.first}–${r.last} v${r.version}</span>`;
  return html`<b>Client ${client.id}:</b>${route(old)}<span>→ EpochNotMatch</span><span class="routes">→ ${routes.map(route)}${routes.every(isNew) ? '' : ' (still old)'}</span>`;
}

/**
 * @param {View} view
 * @param {Shard} shard
 */
function drawLearners(view, { id: shard, voters }) {
  const learners = view.replicas.filter((r) => r.shard === shard && !voters.includes(r.node));
  return learners.map((replica) => {
    const { node, keys, applied, snapshot, range } = replica;
    const [lag] = lagTexts(replica, view) ?? [];
    const data = `${plural(keys, 'key', 'keys')}${applied === snapshot ? ' from the snapshot' : ''}`;
    const rest = lag ? `, ${lag}` : '';
    return html`<span><b>n${node}:</b> ${range ? data + rest : 'no keys yet'}</span>`;
  });
}

/**
 * Throughput and latency in the last second of the first phase, and in the last second up to now.
 * @param {State} state
 * @param {View} view
 */
function drawGain({ phaseEndNs }, { phase, incidents, timeNs }) {
  const [before, now] = [phase.costs.at(0), phase.costs.at(-1)];
  const [, firstNs = 0, , thirdNs = 0, lastNs = 0] = phaseEndNs;
  if (!before || !now) return nothing;
  // The engine stops measuring a phase at its first fault.
  if (incidents.some(({ atNs, endedNs }) => atNs < firstNs || (endedNs ?? timeNs) >= thirdNs))
    return html`<span>A fault disturbed this run, so its phases cannot be compared.</span>`;
  if (timeNs + 1 < lastNs + FIGURES_NS)
    return html`<span>Measuring throughput and latency for one second…</span>`;
  const [from, to] = [before, now].map(({ operationsPerSecond }) => count(operationsPerSecond));
  return html`<span>Before the split → now:</span>
    <span class="gain">throughput <b>${from} → ${to}</b> requests/s</span>
    <span class="gain">median latency <b>${span(before.latencyNs)} → ${span(now.latencyNs)}</b></span>`;
}
