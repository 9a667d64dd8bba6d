// The marks that events leave on the timeline.

/** @import { Mark, MarkedEvent, Violation } from './types.d.ts' */

/** How the timeline marks events, by their names. If two marks overlap, the one with the higher rank is shown. */
/** @type {[names: string[], glyph: string, rank: number, isFault?: boolean][]} */
const LOOKS = [
  [['violation'], '!', 5, true],
  [['phase_completed'], '', 4],
  [['node_crashed'], '✕', 3, true],
  [['split_applied'], '✂', 2],
  [['merge_applied'], '⋈', 2],
  [['merge_cancelled'], '↺', 2],
  [['link_cut', 'link_held', 'link_slowed', 'link_spoiled'], '⌁', 2, true],
  [['node_paused', 'disk_held', 'disk_filled', 'apply_held'], '⌁', 2, true],
  [['link_healed', 'links_healed', 'link_released', 'node_started', 'node_resumed'], '↑', 1],
  [['node_reconnected', 'disk_released', 'disk_freed', 'apply_released'], '↑', 1],
];

/**
 * @param {MarkedEvent & { problem?: string }} event
 * @returns {Mark}
 */
export function toMark(event) {
  const { name, node, milestone } = event;
  const [, sign = '', rank = 0, isFault = false] =
    LOOKS.find(([names]) => names.includes(name)) ?? [];
  const who = name === 'node_crashed' ? ` n${node}` : '';
  const glyph = milestone?.kind === 'phaseCompleted' ? String(milestone.phase) : sign + who;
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
