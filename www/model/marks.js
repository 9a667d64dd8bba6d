// The marks that events leave on the timeline.

/** @import { Mark, MarkedEvent, Violation } from '../types.d.ts' */

/** The glyph and the rank of an event, by its name. If two marks overlap, the one with the higher rank is shown. */
/** @type {Record<string, [glyph: string, rank: number]>} */
const LOOKS = {
  violation: ['!', 6],
  split_applied: ['✂', 2],
  merge_applied: ['⋈', 2],
  merge_cancelled: ['↺', 2],
};

/**
 * @param {MarkedEvent} event
 * @returns {[glyph: string, rank: number]}
 */
function lookOf({ name, node, milestone }) {
  if (milestone?.kind === 'phaseCompleted') return [String(milestone.phase), 5];
  if (milestone?.kind === 'repair') return ['↑', 1];
  if (milestone?.kind !== 'fault') return LOOKS[name] ?? ['', 0];
  const who = node === null ? 'placement' : `n${node}`;
  if (milestone.effects.includes('losesData')) return [`✕ ${who} disk`, 4];
  return milestone.effects.includes('endsProcess') ? [`✕ ${who}`, 3] : ['⌁', 2];
}

/**
 * @param {MarkedEvent & { problem?: string }} event
 * @returns {Mark}
 */
export function toMark(event) {
  const [glyph, rank] = lookOf(event);
  const isFault = event.name === 'violation' || event.milestone?.kind === 'fault';
  return { problem: '', ...event, glyph, rank, isFault };
}

/**
 * A violation as the timeline and the Events panel show it.
 * @param {Violation} violation
 */
export function violationEvent({ id, name, text: problem, event }) {
  const text = id
    ? `✗ ${id} ${name} does not hold: ${problem} (${event.text})`
    : '✗ the test fails here';
  return { ...event, name: 'violation', text, major: true, milestone: null, problem };
}
