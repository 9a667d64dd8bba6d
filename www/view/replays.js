// Replays of one run with other seeds: one bar each, red during the write outage, with the longest outage on top.

import { span } from '../format.js';
import { repeat, svg } from '../vendor/lit-html.js';

/** @import { ReplayStatistics, ReplaySummary, Replay } from '../types.d.ts' */

/** How many replays one request makes. */
export const REPLAYS = 200;
/** The minimum number of replays for a statement about all of them. */
export const REPLAYS_MIN = 10;
/** A shorter outage is just the pause of a split or a leadership transfer. */
const OUTAGE_NS = 250e6;
/** The minimum time span of the chart, with and without an outage, so that short gaps look short. */
const [OUTAGE_SCALE_NS, GAP_SCALE_NS] = [4e9, 60e6];
/** The room on the right for two durations, the bar height of the user's own run, and the maximum for other bars. */
const [RIGHT, OWN_HEIGHT, BAR_HEIGHT] = [92, 18, 6];
/**
 * @param {Replay[]} replays the longest outage first
 * @param {Replay | undefined} own the user's own run among them
 * @param {{ width: number, height: number }} size
 * @param {(seed: string) => void} open
 */
export function drawReplays(replays, own, { width, height }, open) {
  const [longest, shortest] = [replays[0], replays.at(-1)];
  if (!longest || !shortest) return svg``;
  const scaleNs = longest.outageNs > OUTAGE_NS ? OUTAGE_SCALE_NS : GAP_SCALE_NS;
  const end = width - RIGHT;
  const x = (/** @type {number} */ ns) => (ns / Math.max(scaleNs, longest.outageNs * 1.1)) * end;
  const barHeight = Math.min(BAR_HEIGHT, (height - OWN_HEIGHT - 4) / REPLAYS);
  const ownIndex = own ? replays.indexOf(own) : replays.length;
  const y = (/** @type {number} */ i) =>
    i * barHeight + (i > ownIndex ? OWN_HEIGHT - barHeight : 0);
  const bar = (/** @type {Replay} */ replay, /** @type {number} */ i) => {
    const [top, high] = [y(i), replay === own ? OWN_HEIGHT - 2 : barHeight];
    // An outage that did not end has no length.
    const back = replay.isRecovered ? x(replay.outageNs) : end;
    return svg`<g class=${replay === own ? 'one own' : 'one'} @click=${() => open(replay.seed)}>
      <title>rerun ${replay.seed}: ${lengthOf(replay)}</title>
      <rect class="shut" y=${top} width=${back} height=${high}></rect>
      <rect class="open" x=${back} y=${top} width=${end - back} height=${high}></rect>
    </g>`;
  };
  return svg`
    ${repeat(replays, ({ seed }) => seed, bar)}
    <text class="mine" x="8" y=${y(ownIndex) + 12}>${own ? `your run: ${lengthOf(own)}` : ''}</text>
    <text x=${end + 10} y="11">${lengthOf(longest)}</text>
    <text x=${end + 10} y=${Math.max(11, y(replays.length) - 3)}>${lengthOf(shortest)}</text>`;
}

/**
 * The length of a rerun's write outage, as text.
 * @param {Replay} replay
 */
export function lengthOf({ isRecovered, outageNs }) {
  if (!isRecovered) return `over ${span(outageNs)}`;
  return outageNs > 0 ? span(outageNs) : 'no outage';
}

/**
 * The order in which reruns are listed: first those that did not recover, then the longest outage.
 * @param {Replay} a
 * @param {Replay} b
 */
export function longestFirst(a, b) {
  return Number(a.isRecovered) - Number(b.isRecovered) || b.outageNs - a.outageNs;
}

/** @typedef {{ summary: ReplaySummary, slower: number }} Tally what became of the reruns, and how many were slower than the user's own run */

/**
 * @param {Tally | null} tally
 * @param {Replay | undefined} own the user's own run
 * @param {ReplayStatistics | null} about
 * @param {Replay[]} replays
 */
export function describeReplays(tally, own, about, replays) {
  if (!tally) return '';
  const refusal = replays.find(({ isRefused }) => isRefused)?.events.at(-1)?.text;
  if (tally.summary.counted === 0)
    return tally.summary.refused > 0
      ? `None of ${tally.summary.refused} reruns counts: a command of your run was refused in each of them. In the first, ${refusal}.`
      : '';
  const { summary, slower } = tally;
  const { counted, refused, unrecovered, medianNs, longestNs, violated, failed } = summary;
  const all = counted >= REPLAYS_MIN;
  const half = medianNs === null ? '' : `within ${span(medianNs)}`;
  return [
    describeOutages(summary, waitedFor(replays)),
    own?.isRecovered && counted > 1 && longestNs !== null && !summary.isEqual
      ? `${slower} of ${counted - 1} reruns took longer than yours.`
      : '',
    own && !own.isRecovered && unrecovered < counted
      ? `Yours did not recover within ${span(own.outageNs)}; ${counted - unrecovered} others recovered${half && ', half of all '}${half}.`
      : '',
    refused > 0 &&
      `${refused} do not count, because one of your commands was refused. In the first, ${refusal}.`,
    violated > 0
      ? `${violated} of ${counted} violated a property${own && own.violations > 0 ? ', yours too' : ''}.`
      : all && 'None violated a property.',
    failed > 0 && `Operations failed in ${failed}.`,
    about?.distinguishingEvent && describeCommonEvent(about),
  ]
    .filter(Boolean)
    .join(' ');
}

/**
 * A lower bound on the length of the outages that did not end.
 * @param {Replay[]} replays
 */
export function waitedFor(replays) {
  const open = replays.filter(({ isRecovered, isRefused }) => !isRecovered && !isRefused);
  return `${Math.floor(Math.min(...open.map(({ outageNs }) => outageNs)) / 1e9)} s`;
}

/**
 * Describes the write outages of the reruns.
 * @param {ReplaySummary} summary
 * @param {string} waited
 */
function describeOutages(summary, waited) {
  const { counted, unrecovered, withOutage, isEqual, medianNs, longestNs } = summary;
  if (withOutage === 0) return `None of ${counted} reruns had an outage.`;
  if (unrecovered === counted) return `None of ${counted} reruns recovered within ${waited}.`;
  if (counted >= REPLAYS_MIN && isEqual && longestNs !== null)
    return `The seed makes no difference: in all ${counted} reruns, the outage lasted ${span(longestNs)}.`;
  const half =
    medianNs === null
      ? 'Fewer than half of the reruns recovered'
      : `Half of the reruns recovered within ${span(medianNs)}`;
  const longest =
    longestNs === null
      ? ''
      : `; the longest ${unrecovered > 0 ? 'that ended ' : ''}took ${span(longestNs)}`;
  const rest = unrecovered > 0 ? ` ${unrecovered} did not recover within ${waited}.` : '';
  return `${half}${longest}.${rest}`;
}

/**
 * The event that most reruns with this outcome have in common, and few others.
 * @param {ReplayStatistics} about
 */
function describeCommonEvent({ distinguishingEvent, question }) {
  if (!distinguishingEvent) return '';
  const { text, times, matching, others } = distinguishingEvent;
  const often = times > 1 ? ' more than once' : '';
  return `“${text}” happened${often} in ${matching[0]} of the ${matching[1]} reruns with ${describeQuestion(question)}, and in ${others[0]} of the ${others[1]} others.`;
}

/**
 * The outcome that a question is about, as it follows "reruns with".
 * @param {ReplayStatistics['question']} question
 */
export function describeQuestion(question) {
  if (question?.kind === 'violation') return 'a violated property';
  if (question?.kind === 'unrecovered') return 'an outage that outlasted the rerun';
  if (question?.kind === 'outage') return `an outage of ${span(question.leastNs)} or longer`;
  return 'failed operations';
}
