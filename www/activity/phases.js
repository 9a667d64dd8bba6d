// The four phases, and the faults that follow them. A run without a script or a lesson is always this activity.

import { nextPhaseOf, ownCutOf } from '../model/cut.js';
import { awaitsRecovery } from '../model/effect.js';
import { lacksQuorum, sentenceBeside } from '../model/headline.js';
import { thirdReplicaOf } from '../model/moves.js';
import { remediesFor } from '../model/remedy.js';
import { holdsTimersByHand, letTimePass, NEXT_SENTENCE, RUN, toNextUnit, toResult } from './run.js';

/** @import { Action, ReaderActivity, State, View } from '../types.d.ts' */
/** @import { Remedy } from '../model/remedy.js' */

/** A phase that takes more virtual time than this is waiting for something. The last three need a tenth of a second. */
const PHASE_NS = 2e9;

/** @type {ReaderActivity} */
export const PHASES = {
  ...RUN,
  kind: 'phases',
  nameOf: ({ view }) => (view?.phase.completed ? '' : null),
  isComplete: ({ view, hasCommanded }) => view?.phase.completed === 4 && hasCommanded,
  tools: (state) => ({ ...RUN.tools(state), phases: true }),
  continuation(state) {
    if (!state.view?.phase.running) return RUN.continuation(state);
    return state.commentary?.awaitedNode ? 'command' : 'phase';
  },
  next(state) {
    const { view, commentary } = state;
    if (!view) return { type: 'none', label: 'Next phase', about: '' };
    if (holdsTimersByHand(state)) return letTimePass(state);
    // After steps back through the sentences of a fault, any other action would open a branch.
    const retraces = state.caption.id !== '' && sentenceBeside(state, 1)?.phase === 0;
    if (retraces && !state.playing) return NEXT_SENTENCE;
    const remedies = remediesFor(view, commentary);
    return view.phase.running > 0
      ? duringPhase(state, view, remedies)
      : (betweenPhases(state, view, remedies[0]) ?? nextFault(state, view));
  },
};

/**
 * @param {Remedy} remedy
 * @returns {Action}
 */
const fix = ({ about, command }) => ({ type: 'command', label: 'Fix it', about, command });

/**
 * Continues the running phase, or fixes what it is waiting for.
 * @param {State} state
 * @param {View} view
 * @param {Remedy[]} remedies
 * @returns {Action}
 */
function duringPhase({ playing, commentary, events }, { phase, timeNs }, remedies) {
  const awaited = remedies.find(({ isAwaited }) => isAwaited);
  if (awaited) return fix({ ...awaited, about: `${awaited.about} to finish this phase` });
  const [label, name] = ['Next phase', phase.names[phase.running - 1] ?? ''];
  if (!playing) return { type: 'phase', label, about: `Continue: ${name}` };
  const started = events.findLast((event) => event.name === 'phase_started');
  const isLate = phase.waitingFor !== '' && timeNs - (started?.timeNs ?? 0) > PHASE_NS;
  // The phase may wait for something that a fault delays.
  if (isLate && remedies[0]) return fix(remedies[0]);
  const about = commentary ? 'Go on to the next sentence' : name;
  const type = commentary ? 'skip' : 'none';
  return { type, label, about: isLate ? `Waiting: ${phase.waitingFor}` : about };
}

/**
 * Shows the result of a command, starts the next phase, or heals a fault; `null` if none of these is left.
 * @param {State} state
 * @param {View} view
 * @param {Remedy | undefined} remedy
 * @returns {Action | null}
 */
function betweenPhases(state, view, remedy) {
  const { playing, commentary } = state;
  // A remedy at once would skip the election.
  if (playing && commentary && view.incidents.some((it) => awaitsRecovery(it, state)))
    return toResult(state);
  // Splits and moves need placement and a quorum, so offer no next phase without them.
  const next = remedy && (view.placementDown || lacksQuorum(state)) ? null : nextPhaseOf(state);
  if (!next) return remedy ? fix(remedy) : commentary?.owesAnswer ? toResult(state) : null;
  if (!remedy && commentary?.owesAnswer) return toResult(state);
  const cut = ownCutOf(state);
  const about = cut === null ? next.about : `Split the shard at key ${cut}`;
  return { type: 'phase', label: 'Next phase', about };
}

/**
 * The story after the phases: a leader crashes, then one of two replicas, and the same node once there is a third. The
 * rest of the course follows.
 * @param {State} state
 * @param {View} view
 * @returns {Action}
 */
function nextFault(state, { nodes, shards, incidents, phase }) {
  const { commentary, phaseEndNs } = state;
  /** @type {(node: number, role: string, isEncore?: boolean) => Action} */
  const crash = (node, role, isEncore = false) => {
    const [label, name] = ['Break something', nodes.find(({ id }) => id === node)?.name];
    const about = `Crash ${name}, ${role}`;
    return { type: 'command', label, about, command: { type: 'crash', node }, isEncore };
  };
  const [first, moved] = shards;
  const [leader, role] = [
    first?.leader ?? nodes[0]?.id ?? 1,
    first?.leader ? 'a leader' : 'a voter',
  ];
  const faults = incidents.filter(({ atNs }) => atNs >= (phaseEndNs[4] ?? 0));
  if (faults.length === 0) return crash(leader, role);
  if (!commentary || phase.completed < 4) return crash(leader, role, true);
  const { name = '', voters = [] } = moved ?? {};
  const last = Math.max(...voters);
  const crashes = faults.filter((it) => it.fault.kind === 'crash' && it.node === last).length;
  if (voters.length === 2 && crashes === 0) return crash(last, 'one of only two replicas');
  const command = thirdReplicaOf(state);
  const about = `Put ${name} on n${command?.voters.at(-1)} too`;
  if (command) return { type: 'command', label: 'Add a third replica', about, command };
  if (voters.length === 3 && crashes === 1) return crash(last, 'now one of three replicas');
  return toNextUnit(state);
}
