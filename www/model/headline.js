// The captions of the run. The engine chooses the headline, and puts it last.

/** @import { Caption, Scenario, State, Topic } from '../types.d.ts' */

/** The caption that the page opens with, and the last one of the four phases. */
/** @type {[Topic, Topic]} */
export const [FIRST_VIEW, ENDING] = ['hot', 'won-back'];
/**
 * Once less of its election timeout is left, a follower is timing out. Regular heartbeats keep it above that. Two missed
 * ones, after which the narrator names the follower, bring even the longest timeout below it.
 */
export const TIMING_OUT_PERMILLE = 840;

/**
 * The captions whose events have happened. Each describes its own moment, and the last one is the headline.
 * @param {Pick<State, 'view' | 'commentary'>} state
 * @returns {Caption[]}
 */
export function shownCaptions({ view, commentary }) {
  return commentary?.steps ?? view?.captions ?? [];
}

/**
 * The shown captions. A source without a narrator has none before its script's first one, so its title stands in.
 * @param {State} state
 */
export function captionsOf(state) {
  const shown = shownCaptions(state);
  return shown.length === 0 && state.view?.scenario ? [openingOf(state.view.scenario)] : shown;
}

/**
 * The engine's statement about the present, even if a step is the headline.
 * @param {State} state
 */
export function statementOf({ view }) {
  return view?.captions.at(-1)?.statement;
}

/** @param {State} state */
export function lacksQuorum(state) {
  const statement = statementOf(state);
  return statement?.kind === 'notWritable' && statement.obstacle.kind === 'noQuorum';
}

/**
 * Whether a node is back after a fault, but still lacks entries.
 * @param {State} state
 */
export function isCatchingUp(state) {
  const statement = statementOf(state);
  return statement?.kind === 'over' && statement.isBehind;
}

/**
 * The caption that is the headline: the newest, unless the user went back to an earlier one and nothing new has happened since.
 * @param {State} state
 */
export function headlineOf(state) {
  const captions = captionsOf(state);
  const [{ id, newestId }, newest] = [state.caption, captions.at(-1)];
  return captions.find((caption) => caption.id === id && newest?.id === newestId) ?? newest;
}

/**
 * The kind of step that the headline describes; '' if it is no such stop.
 * @param {State} state
 * @returns {Topic}
 */
export function stopOf(state) {
  const headline = headlineOf(state);
  // The captions of real processes are named after their topics.
  return headline && isStop(headline) ? (headline.topic ?? /** @type {Topic} */ (headline.id)) : '';
}

/**
 * Whether a caption is a step of the narrator, and so describes one moment.
 * @param {Caption} caption
 */
export function isStop({ phase, topic, statement }) {
  return (phase > 0 || Boolean(topic)) && !statement;
}

/**
 * Changes when there is something new to read. A statement keeps its id while its content changes.
 * @param {Caption | undefined} caption
 */
export function identityOf(caption) {
  return `${caption?.id} ${caption?.statement?.kind}`;
}

/**
 * What the scene adds for the headline. It adds nothing if the user has asked for everything, or builds a layout.
 * @param {State} state
 */
export function focusOf(state) {
  return state.isDetailed || state.activity.stage(state).isBuilding
    ? null
    : (headlineOf(state)?.focus ?? null);
}

/**
 * The time at which the scene best shows what a caption says, but before the next caption.
 * @param {Caption} caption
 * @param {Caption[]} captions all that are known
 */
export function momentOf({ id, shownNs, holdsNs }, captions) {
  const next = captions[captions.findIndex((other) => other.id === id) + 1];
  const latestNs = (next?.shownNs ?? Number.POSITIVE_INFINITY) - 1;
  return Math.max((shownNs ?? 0) + 1, Math.min(holdsNs ?? 0, latestNs));
}

/**
 * The captions that the user has seen, the headline, and its index among them: -1 for the title of a scenario.
 * @param {State} state
 * @returns {{ captions: Caption[], index: number, headline: Caption | undefined }}
 */
export function seenCaptions(state) {
  const headline = headlineOf(state);
  const index = state.seenCaptions.findIndex(({ id }) => id === headline?.id);
  return { captions: state.seenCaptions, index, headline };
}

/**
 * The caption that the user has seen before or after the headline.
 * @param {State} state
 * @param {1 | -1} by
 */
export function sentenceBeside(state, by) {
  const { captions, index } = seenCaptions(state);
  // A caption about the state can be the headline again after later ones. Those then lie behind it.
  const later = captions.slice(index + 1);
  const isAhead = (/** @type {Caption} */ it) =>
    momentOf(it, captions) >= (state.view?.timeNs ?? 0);
  return by < 0
    ? (later.findLast((it) => !isAhead(it)) ?? captions[index - 1])
    : later.find(isAhead);
}

/**
 * Shown until the first caption of a scenario.
 * @param {Scenario} scenario
 * @returns {Caption}
 */
function openingOf({ name, title, about }) {
  const id = `opening-${name}`;
  const facts = { call: '', tikv: '', shownNs: 0, statement: null };
  return { id, phase: 0, text: title, details: about, ...facts };
}
