// What comes next in a run: the action of the main button, and what leads to the next sentence.

import { awaitsRecovery } from '../effect.js';
import { hasFilm, isOwnApplication } from '../engine/embedded.js';
import { span } from '../format.js';
import { nextPhaseOf, ownCutOf } from './cut.js';
import { headlineOf, lacksQuorum } from './headline.js';
import { goalOf, isAsking, placeOf, stepOf } from './lesson.js';
import { remediesFor } from './remedy.js';

/** @import { Command, State, View } from '../types.d.ts' */

/**
 * `plays` toggles playback, and `answers` plays to the result of a command. `skips` goes on to the next sentence of a
 * run that plays, and `steps` stops there.
 * `scenario` starts that scenario, or with '' the four phases.
 * `resumes` returns to the lesson, and `goesOn` leads to its next exercise or its hand-in. `calls` names a method of the session.
 * `isEncore` means that the story is over, and the command only repeats a part of it.
 * @typedef {{
 *   label: string, about: string, busy: boolean, command?: Command, scenario?: string, plays?: boolean, skips?: boolean,
 *   steps?: boolean, answers?: boolean, resumes?: boolean, isEncore?: boolean, opensGallery?: boolean, goesOn?: boolean, calls?: 'playEffect' | 'undo',
 * }} Action
 */

/** A phase that takes more virtual time than this is waiting for something. The last three need a tenth of a second. */
const PHASE_NS = 2e9;

/**
 * Whether the page offers requests, walls and timers. A lesson offers them once the reader has taken over.
 * @param {State} state
 */
export function hasClassroomTools({ commentary, isRunningScript }) {
  return (
    Boolean(commentary?.hasClassroomTools && !commentary.lesson?.isFollowed) && !isRunningScript
  );
}

/**
 * The unit of the course that the run belongs to.
 * @param {State} state
 */
export function unitOf({ units, article, view }) {
  const name = article?.runs[0] ?? (view && !view.scenario && view.phase.completed > 0 ? '' : null);
  return units.find((unit) => unit.name === name);
}

/** @param {State} state */
export function nextUnitOf(state) {
  const unit = unitOf(state);
  return unit && state.units[state.units.indexOf(unit) + 1];
}

/** @param {State} state */
export const isClassroom = ({ view }) => view?.scenario?.name === 'classroom';

/**
 * Whether the reader has left a lesson with its timers held, or is in the classroom. No story goes on then.
 * @param {State} state
 */
function isByHand(state) {
  return hasClassroomTools(state) && (isClassroom(state) || state.commentary?.holdsTimers);
}

/**
 * What leads to the sentence after the newest one: the rest of a script or a phase, the effect of a command or a fault,
 * the next phase, or the main button's command. '' if the story is over.
 * @param {State} state
 * @returns {'script' | 'phase' | 'effect' | 'command' | ''}
 */
export function continuationOf(state) {
  const { view, commentary, isRunningScript } = state;
  if (!view) return '';
  if (view.phase.running > 0 && !view.scenario)
    return commentary?.awaitedNode ? 'command' : 'phase';
  if (isRunningScript || commentary?.lesson?.isFollowed) return 'script';
  if (commentary?.lesson?.isTurn || (commentary?.holdsTimers && isByHand(state))) return 'effect';
  const isRecovering = view.incidents.some((fault) => awaitsRecovery(fault, state));
  if (commentary && (commentary.owesAnswer || isRecovering)) return 'effect';
  const { command, isEncore } = nextAction(state);
  if (!command) return nextPhaseOf(state) ? 'phase' : '';
  return commentary && !isEncore ? 'command' : '';
}

/**
 * The action of the main button: start the next phase, or fix what the running one is waiting for; after the last
 * phase, crash a node or heal a fault; continue a scenario, and after it go on with the course or open the gallery.
 * For a film, or an application that is about to fail, the button only plays.
 * @param {State} state
 * @returns {Action}
 */
export function nextAction(state) {
  const { view, isRunningScript, playing } = state;
  if (!view) return { label: 'Next phase', about: '', busy: true };
  const { phase, scenario } = view;
  const failure = state.marks.find(
    ({ name, timeNs }) => name === 'violation' && timeNs > view.timeNs,
  );
  if (hasFilm() || (isOwnApplication() && failure)) {
    const isOver = view.timeNs >= state.headNs;
    if (isOver) return { label: 'End of the run', about: 'Go back on the timeline', busy: true };
    if (playing) return { label: 'Pause', about: 'Inspect this moment', busy: false, plays: true };
    const about = failure
      ? `The test fails ${span(failure.timeNs - view.timeNs)} later`
      : 'See what happens next';
    return { label: failure ? 'See it fail' : 'Keep playing', about, busy: false, plays: true };
  }
  if (state.detour) return { label: 'Back to my run', about: '', busy: false, calls: 'undo' };
  if (state.commentary?.lesson?.isTurn) return inTurn(state);
  if (placeOf(state) >= 0) return inLesson(state);
  if (isByHand(state)) return letTimePass(playing);
  const toResult = {
    label: 'Continue',
    about: playing ? 'Go on to the next sentence' : 'Go on to the result',
    busy: false,
    skips: playing,
    answers: true,
  };
  const remedies = remediesFor(view, state.commentary);
  if (scenario && !(headlineOf(state)?.topic === 'script-waits' && remedies.length > 0)) {
    if (isRunningScript)
      return { label: 'Continue', about: 'Go on to the next sentence', busy: false, steps: true };
    if (!state.article) return toNextUnit(state);
    const back = { label: 'Back to the lesson', about: 'Drop your changes', busy: false };
    return state.commentary?.owesAnswer ? toResult : { ...back, resumes: true };
  }
  if (phase.running > 0) {
    const awaited = remedies.find(({ isAwaited }) => isAwaited);
    if (awaited) {
      const about = `${awaited.about} to finish this phase`;
      return { label: 'Fix it', about, busy: false, command: awaited.command };
    }
    const name = phase.names[phase.running - 1] ?? '';
    const isLate = playing && takesLong(state, view);
    const about = isLate
      ? `Waiting: ${phase.waitingFor}`
      : !playing
        ? `Continue: ${name}`
        : state.commentary
          ? 'Go on to the next sentence'
          : name;
    // The phase may wait for something that a fault delays.
    const [remedy] = isLate ? remedies : [];
    return remedy
      ? { label: 'Fix it', about: remedy.about, busy: false, command: remedy.command }
      : { label: 'Next phase', about, busy: playing && !state.commentary, skips: playing };
  }
  // A remedy at once would skip the election.
  if (playing && state.commentary && view.incidents.some((it) => awaitsRecovery(it, state)))
    return toResult;
  const [remedy] = remedies;
  // Splits and moves need placement and a quorum, so offer no next phase without them.
  const next = remedy && (view.placementDown || lacksQuorum(state)) ? null : nextPhaseOf(state);
  // Placement splits no shard that it is still changing.
  const isMoving = (state.sceneDetails?.destinations.length ?? 0) > 0;
  if (next && !remedy && state.commentary?.owesAnswer && (!playing || isMoving)) return toResult;
  if (next) {
    const cut = ownCutOf(state);
    return {
      label: 'Next phase',
      about: cut === null ? next.about : `Split the shard at key ${cut}`,
      busy: false,
    };
  }
  if (remedy) return { label: 'Fix it', about: remedy.about, busy: false, command: remedy.command };
  if (state.commentary?.owesAnswer) return toResult;
  return nextFault(state, view);
}

/**
 * @param {State} state
 * @returns {Action}
 */
function inLesson(state) {
  const { article, commentary, playing } = state;
  const next = article?.sections[stepOf(state, 1)];
  const { run } = commentary?.lesson ?? {};
  if (next?.run !== run && goalOf(article, run) >= 0)
    return { label: 'Back to your turn', about: '', busy: false, resumes: true };
  if (!article || !next) return toNextUnit(state);
  const step = { label: 'Next', about: '', busy: false, steps: true };
  if (isAsking(state) && !playing)
    return { ...step, label: 'Just show me', about: 'Skip the question' };
  if (!next.stop || !article.switch || next.run === run) return step;
  return { ...step, label: article.rule ? 'Switch it off' : 'Compare', about: article.switch };
}

/**
 * @param {State} state
 * @returns {Action}
 */
function toNextUnit(state) {
  if (state.article?.homework) return { label: 'Hand in', about: '', busy: false, goesOn: true };
  const next = nextUnitOf(state);
  if (!next) {
    const about = 'See the other scenarios';
    return { label: 'What else can happen?', about, busy: false, opensGallery: true };
  }
  const label = next.isExercise ? 'Your turn' : 'Next lesson';
  return { label, about: next.title, scenario: next.name, busy: false };
}

/**
 * @param {State} state
 * @returns {Action}
 */
function inTurn(state) {
  const { article, commentary, playing, verdict, saved } = state;
  if (playing || !(verdict?.isSolved || saved?.isUnchanged)) return letTimePass(playing);
  const isLast = commentary?.lesson?.run === article?.sections.at(-1)?.run;
  const next = isLast ? toNextUnit(state) : { label: 'Next', about: '', busy: false, goesOn: true };
  return verdict?.isSolved || article?.homework
    ? next
    : { ...next, label: 'Skip this exercise', about: '' };
}

/**
 * @param {boolean} playing
 * @returns {Action}
 */
function letTimePass(playing) {
  const about = playing ? 'Go on to the next sentence' : 'Let time pass';
  return { label: 'Continue', about, busy: false, skips: playing, calls: 'playEffect' };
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
  /** @type {(node: number, role: string) => Action} */
  const crash = (node, role) => {
    const about = `Crash ${nodes.find(({ id }) => id === node)?.name}, ${role}`;
    return { label: 'Break something', about, busy: false, command: { type: 'crash', node } };
  };
  const [first, moved] = shards;
  const ofLeader = crash(
    first?.leader ?? nodes[0]?.id ?? 1,
    first?.leader ? 'a leader' : 'a voter',
  );
  const faults = incidents.filter(({ atNs }) => atNs >= (phaseEndNs[4] ?? 0));
  if (faults.length === 0) return ofLeader;
  const { name = '', voters = [] } = (commentary && phase.completed === 4 && moved) || {};
  const last = Math.max(...voters);
  const crashes = faults.filter(
    ({ fault, node }) => fault.kind === 'crash' && node === last,
  ).length;
  if (voters.length === 2 && crashes === 0) return crash(last, 'one of only two replicas');
  const command = thirdReplicaOf(state);
  if (command)
    return {
      label: 'Add a third replica',
      about: `Put ${name} on n${command.voters.at(-1)} too`,
      busy: false,
      command,
    };
  if (voters.length === 3 && crashes === 1) return crash(last, 'now one of three replicas');
  if (commentary && phase.completed === 4) return toNextUnit(state);
  return { ...ofLeader, isEncore: true };
}

/**
 * After the four phases, the move that gives a third voter to the new shard, if it has only two.
 * @param {State} state
 * @returns {Extract<Command, { type: 'move' }> | null}
 */
export function thirdReplicaOf({ view, commentary, sceneDetails }) {
  const [first, moved] = view?.shards ?? [];
  const isAtRest =
    view?.phase.completed === 4 &&
    commentary &&
    !commentary.lesson &&
    sceneDetails?.destinations.length === 0;
  if (!isAtRest || moved?.voters.length !== 2 || moved.availability !== 'writable') return null;
  const spare = view.nodes.findLast(
    ({ id, status }) => status === 'up' && !moved.voters.includes(id) && id !== first?.leader,
  );
  return spare
    ? { type: 'move', shard: moved.id, voters: [...moved.voters, spare.id], learners: [] }
    : null;
}

/**
 * Whether the running phase has waited for something for a long time.
 * @param {State} state
 * @param {View} view
 */
function takesLong({ events }, { phase, timeNs }) {
  const started = events.findLast((event) => event.name === 'phase_started');
  return phase.waitingFor !== '' && timeNs - (started?.timeNs ?? 0) > PHASE_NS;
}
