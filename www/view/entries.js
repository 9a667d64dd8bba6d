// How log entries look in the Log panel.

/** @import { LogEntry, Replica } from '../types.d.ts' */

/**
 * The variation selector after a symbol keeps phones from drawing it as an
 * emoji.
 */
/** @type {Record<LogEntry['kind'], string>} */
export const GLYPHS = {
  data: '·',
  membership: '⚙\ufe0e',
  split: '✂\ufe0e',
  blank: '∅',
  freeze: '❄\ufe0e',
  absorb: '⋈',
  fence: '⊘',
  thaw: '↺',
};

/**
 * An entry's state on a replica: open, committed or applied.
 * @param {number} index
 * @param {Replica} replica
 */
export function stateOf(index, { applied, committed }) {
  const reached = index <= committed ? 'committed' : 'open';
  return index <= applied ? 'applied' : reached;
}
