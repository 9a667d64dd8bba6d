// The inspector: facts about the selected thing, and why it is stuck if it is.

import { byId } from '../dom.js';
import {
  bytes,
  clock,
  count,
  endName,
  nodeName,
  offset,
  range,
  roleWord,
  span,
} from '../format.js';
import { selectionFor, shardName, shardOf } from '../model/selection.js';
import { guard, html, render } from '../vendor/lit-html.js';
import { faultsOf, linkFaults } from './cards.js';
import { voteOf, votersOf } from './chips.js';
import { describeGap } from './gaps.js';
import { hasKeys } from './scale.js';

/** @import { Store } from '../state.js' */
/** @import { Explanation, PhaseCost, Selection, State, View } from '../types.d.ts' */

/** The maximum numbers of replicas, messages and explanations listed. */
const [REPLICAS_MAX, MESSAGES_MAX, EXPLANATIONS_MAX] = [8, 8, 4];

/** @type {Record<import('./chips.js').Vote, string>} */
const VOTE_WORDS = {
  counted: 'yes',
  given: 'yes, the reply is on its way',
  refused: 'no',
  open: 'not yet',
};

/** @typedef {[name: string, value: string]} Fact */
/** @typedef {{ title: string, facts: Fact[] }} Description */
/** @typedef {{ pick: string, text: string, label: string, isSelected: boolean }} Choice something that can be selected from here */

/**
 * A fact that applies only to an application with key ranges.
 * @param {Fact} fact
 * @returns {Fact[]}
 */
const ofKeys = (fact) => (hasKeys() ? [fact] : []);

/** Describes each kind of selection; `undefined` if it no longer exists. */
/** @type {Record<Selection['kind'], (view: View, selection: Selection, state: Pick<State, 'interruptions' | 'sceneDetails' | 'commentary'>) => Description | undefined>} */
const DESCRIPTIONS = {
  none: () => ({ title: '', facts: [] }),
  node(view, { id }) {
    const node = view.nodes.find((n) => n.id === id);
    if (!node) return undefined;
    const held = view.replicas.filter((r) => r.node === id && r.role !== 'tombstone');
    const replicas = held
      .slice(0, REPLICAS_MAX)
      .map((r) => `${shardName(view, r.shard)} ${roleWord(r.role)}`);
    if (held.length > REPLICAS_MAX) replicas.push(`${held.length - REPLICAS_MAX} more`);
    const state =
      faultsOf(view, id)
        .map(({ name }) => name)
        .join(', ') || (node.hasNoVoter ? 'up, has no vote in any shard' : 'up');
    return {
      title: `Node ${node.name}`,
      facts: [
        ['state', node.starts > 1 ? `${state}, started ${node.starts} times` : state],
        ['holds', replicas.join(', ') || 'nothing'],
        ...ofKeys(['keys', count(held.reduce((sum, r) => sum + r.keys, 0))]),
        [
          'serves',
          node.status === 'up'
            ? `${count(node.opsPerSecond)} requests/s · ${node.queued} waiting`
            : 'nothing',
        ],
        ['clock', offset(node.clockOffsetNs, ' from true time') || 'real time'],
      ],
    };
  },
  replica(view, { id }) {
    const r = view.replicas.find((replica) => replica.id === id);
    if (!r) return undefined;
    const heard = r.leaderHeardNs === null ? '' : `, heard ${span(r.leaderHeardNs)} ago`;
    const leader = r.leader === null ? 'none' : `${nodeName(r.leader)}${heard}`;
    /** @type {Fact[]} */
    const facts = [
      ['role', `${roleWord(r.role)} in term ${r.term}`],
      ...ofKeys(['range', `${range(r.range)} · epoch ${r.epoch[0]} · ${count(r.keys)} keys`]),
      ['log', `applied ${r.applied} · committed ${r.committed} · last ${r.lastLog}`],
      ['snapshot', r.snapshot > 0 ? `up to entry ${r.snapshot}` : 'none'],
      ['leader', r.role === 'leader' ? 'itself' : leader],
    ];
    if (r.role === 'candidate') {
      const votes = votersOf(view, r.shard).map(
        ({ node }) => `${nodeName(node)} ${VOTE_WORDS[voteOf(r, node)]}`,
      );
      facts.push(['votes', votes.join(' · ')]);
    }
    if (r.progress.length > 0) {
      const followers = r.progress.map((p) => `${nodeName(p.node)} up to ${p.matched}`);
      facts.push(['followers', followers.join(' · ')]);
    }
    return {
      title: `${shardName(view, r.shard)} on ${nodeName(r.node)}${hasKeys() ? ` · r${r.id}` : ''}`,
      facts,
    };
  },
  shard(view, { id }, { interruptions }) {
    const shard = view.shards.find((s) => s.id === id);
    if (!shard) return undefined;
    const isWritable = shard.availability === 'writable';
    const gap =
      shard.longestGapNs > 0
        ? ` · longest gap ${describeGap(shard.longestGapNs, { view, interruptions })}`
        : '';
    return {
      title: shard.name,
      facts: [
        ['range', range([shard.first, shard.last])],
        ['epoch', `${shard.version} (config ${shard.confVer})`],
        ['leader', shard.leader === null ? 'none' : nodeName(shard.leader)],
        ['load', `${count(shard.opsPerSecond)} requests/s${shard.hot ? ', hot' : ''}`],
        ['latency', shard.latencyNs > 0 ? latencyOf(shard) : 'no operation in the last second'],
        ['writable', `${isWritable ? 'for' : 'not for'} ${span(shard.sinceNs)}${gap}`],
      ],
    };
  },
  placement: ({ placementDown, placementNote, proposals }, _, { sceneDetails }) => ({
    title: 'Placement',
    facts: [
      ['state', placementDown ? 'down: no shard is split or moved until it is back' : 'up'],
      ...describePlan(sceneDetails?.plan),
      ['task', (!placementDown && placementNote) || 'none'],
      ['proposes', proposals.join('\n') || 'nothing'],
      ...(sceneDetails?.commands ?? []).map((text) => /** @type {Fact} */ (['command', text])),
    ],
  }),
  place: (view, { id, node }) => ({
    title: `${shardName(view, id)} is not on ${nodeName(node)}`,
    facts: [['to move', 'add a learner or a voter here; placement does the rest step by step']],
  }),
  link(view, { id: to, node: from }) {
    const faults = linkFaults(view, from, to).map(({ text }) => text);
    const messages = view.messages.filter((m) => m.from === `n${from}` && m.to === `n${to}`);
    return {
      title: `Link ${nodeName(from)} → ${nodeName(to)}`,
      facts: [
        ['state', faults.join('\n') || 'clean'],
        ['carries', messages.map((m) => m.summary || m.kind).join('\n') || 'nothing'],
      ],
    };
  },
  client(view, { id }) {
    const client = view.clients.find((c) => c.id === id);
    if (!client) return undefined;
    const { lastRouteUpdate, sinceRouteUpdateNs, attempts, pending, latencyNs, home } = client;
    const routes = client.routes.map((r) => {
      const leader = r.leader === null ? '?' : nodeName(r.leader);
      return `${range([r.first, r.last])} ${shardName(view, r.shard)}, epoch ${r.version} → ${leader}${r.stale ? ' (outdated)' : ''}`;
    });
    const updated =
      sinceRouteUpdateNs === null ? 'never' : `${lastRouteUpdate}, ${span(sinceRouteUpdateNs)} ago`;
    return {
      title: `Client ${id}`,
      facts: [
        ['routes', routes.join('\n') || 'none yet'],
        ['updated', updated],
        [
          'waits for',
          pending ? pending + (attempts > 1 ? `, attempt ${attempts}` : '') : 'nothing',
        ],
        ['latency', latencyNs > 0 ? span(latencyNs) : 'no recent answer'],
        ['runs', home === null ? 'on its own machine' : `on the machine of ${nodeName(home)}`],
        [
          'done',
          `${count(client.ok)} succeeded · ${client.failed} failed · ${client.unknown} unknown`,
        ],
      ],
    };
  },
  message(view, { id }, { commentary }) {
    const m = view.messages.find((message) => message.id === id);
    if (!m) return { title: 'The message is no longer in flight', facts: [] };
    const ends = [m.from, m.to].map(endName);
    const { checks = [] } =
      commentary?.attempts.find(({ messages }) => messages.includes(id)) ?? {};
    const compared = checks.map(([passes, text]) => `${passes ? '✓' : '✕'} ${text}`).join('\n');
    return {
      title: `${m.reply ? 'Reply to' : 'Message'} ${m.kind.replace('_', '-')} · ${ends.join(' → ')}`,
      facts: [
        ['content', m.reply ? `${m.ok ? 'yes' : 'no'}: ${m.summary}` : m.summary],
        ['shard', m.shard === null ? 'none' : shardName(view, m.shard)],
        ...(compared ? [/** @type {Fact} */ (['compared', compared])] : []),
        ['sent', clock(m.sentNs)],
        [
          'arrives',
          m.dueNs === null ? 'held' : `${clock(m.dueNs)}, in ${span(m.dueNs - view.timeNs)}`,
        ],
        ['size', bytes(m.bytes)],
      ],
    };
  },
};

/**
 * @param {import('../types.d.ts').Plan | null} [plan]
 * @returns {Fact[]}
 */
function describePlan(plan) {
  if (!plan) return [];
  const steps = plan.steps.map(
    (step, i) => `${i < plan.done ? '✓' : i === plan.done ? '▸' : '·'} ${step}`,
  );
  return [
    ['change', plan.reason ? `${plan.title}: ${plan.reason}` : plan.title],
    ['steps', steps.join('\n')],
  ];
}

export class Inspector {
  /** @param {Store} store */
  constructor(store) {
    this.store = store;
    this.root = byId('inspector');
  }

  /** @param {State} state */
  update({ view, selection }) {
    if (!view) return;
    this.root.toggleAttribute('hidden', selection.kind === 'none');
    document.body.classList.toggle('inspecting', !this.root.hidden);
    render(
      guard([view, selection], () => this.#draw(view, selection)),
      this.root,
    );
  }

  /**
   * @param {View} view
   * @param {Selection} selection
   */
  #draw(view, selection) {
    const description = DESCRIPTIONS[selection.kind](view, selection, this.store.state);
    const { title, facts } = description ?? describeGone(view, selection);
    const choice = (/** @type {Choice} */ { pick, text, label, isSelected }) => {
      const select = () => this.store.set(selectionFor(view, pick));
      return html`<button type="button" aria-label=${label} aria-pressed=${isSelected} @click=${select}>${text}</button>`;
    };
    return html`<h2 id="inspector-title">${title}</h2>
      <dl>${facts.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
      <p class="links">${choicesFrom(view, selection).map(choice)}</p>
      ${explanationsFor(view, selection).map(([question, answer]) => html`<details class="why" ?open=${this.store.state.isDetailed}><summary>${question}</summary><p>${answer}</p></details>`)}`;
  }
}

/**
 * For a selection that no longer exists.
 * @param {View} view
 * @param {Selection} selection
 * @returns {Description}
 */
function describeGone(view, { kind, id: shard, node: id }) {
  const isAbsorbed = view.shards.some((s) =>
    s.formerRanges.some((former) => former.shard === shard),
  );
  if (kind === 'shard' && isAbsorbed)
    return { title: `${shardName(view, shard)} was merged away`, facts: [] };
  if (view.nodes.find((n) => n.id === id)?.status !== 'down')
    return { title: 'It no longer exists', facts: [] };
  return {
    title: `On ${nodeName(id)}, which is down`,
    facts: [['kept', 'what its disk had flushed']],
  };
}

/**
 * The links from a node, the messages of a client or of placement, and the other clients: the scene has no room for all.
 * @param {View} view
 * @param {Selection} selection
 * @returns {Choice[]}
 */
function choicesFrom(view, { kind, id, node: from }) {
  if (kind === 'node' || kind === 'link') {
    const others = view.nodes.filter((node) => node.id !== from);
    return others.map((node) => {
      const marks = linkFaults(view, from, node.id).map(({ mark }) => ` ${mark}`);
      return {
        pick: `link:${from}-${node.id}`,
        text: `→ ${node.name}${marks.join('')}`,
        label: `link ${nodeName(from)} to ${node.name}${marks.join('')}`,
        isSelected: kind === 'link' && id === node.id,
      };
    });
  }
  if (kind !== 'client' && kind !== 'placement') return [];
  const name = kind === 'client' ? `c${id}` : 'placement';
  const own = view.messages.filter((m) => m.from === name || m.to === name);
  const messages = own.slice(0, MESSAGES_MAX).map((m) => {
    const text = `${m.kind.replace('_', '-')} ${m.from} → ${m.to}`;
    return { pick: `message:${m.id}`, text, label: text, isSelected: false };
  });
  const clients = (kind === 'client' && view.clients.length > 1 ? view.clients : []).map((it) => {
    const text = `c${it.id}`;
    return {
      pick: `client:${it.id}`,
      text,
      label: `${text}: show this client`,
      isSelected: it.id === id,
    };
  });
  return [...clients, ...messages];
}

/**
 * Explanations of why something is stuck, those about the selection first. Between phases, also the cost of the last
 * one.
 * @param {View} view
 * @param {Selection} selection
 * @returns {[question: string, answer: string][]}
 */
function explanationsFor(view, selection) {
  const shard = shardOf(view, selection);
  const node = selection.kind === 'node' ? selection.node : 0;
  const isLed = (/** @type {number} */ id) =>
    view.shards.some((s) => s.id === id && s.leader === node);
  const isHeld = (/** @type {number} */ id) =>
    view.replicas.some((r) => r.id === id && r.node === node);
  const rank = (/** @type {Explanation} */ { kind, id }) => {
    if (kind === selection.kind && id === selection.id) return 3;
    if (kind === 'shard' && (id === shard || isLed(id))) return 2;
    if (kind === 'replica' && isHeld(id)) return 2;
    // An unwritable shard and a waiting phase are relevant whatever is selected.
    const isStuck = view.shards.some((s) => s.id === id && s.availability !== 'writable');
    return kind === 'phase' || (kind === 'shard' && isStuck) ? 1 : 0;
  };
  const related = view.explanations.filter((one) => rank(one) > 0);
  related.sort((a, b) => rank(b) - rank(a));
  /** @type {[string, string][]} */
  const found = related
    .slice(0, EXPLANATIONS_MAX)
    .map(({ question, answer }) => [question, answer]);
  const cost = view.phase.costs.at(-1);
  if (cost && view.phase.running === 0)
    found.push([`What did phase ${cost.phase} cost?`, describeCost(cost)]);
  return found;
}

/** @param {PhaseCost} cost */
function describeCost({ durationNs, messages, bytes: sent, unwritableNs, roundTripNs }) {
  const roundTrips =
    roundTripNs > 0 ? `, ${(unwritableNs / roundTripNs).toFixed(1)} round trips` : '';
  const gap =
    unwritableNs > 0
      ? `No key was unavailable for longer than ${span(unwritableNs)}${roundTrips}.`
      : 'Every key stayed available.';
  return `${span(durationNs)}, ${count(messages)} messages, ${bytes(sent)}. ${gap}`;
}

/** @param {{ latencyNs: number, latencyP99Ns: number }} measured */
function latencyOf({ latencyNs, latencyP99Ns }) {
  return `median ${span(latencyNs)}, p99 ${span(latencyP99Ns)}`;
}
