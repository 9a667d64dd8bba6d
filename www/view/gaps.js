// Describes the length of a gap in writes, and whether it was measured or inferred.

import { span } from '../format.js';

/** @import { State } from '../types.d.ts' */

/**
 * The engine gives the longest outage, or else the longest inferred interruption. This marks the inferred ones.
 * @param {number} ns
 * @param {Pick<State, 'view' | 'interruptions'>} state
 */
export function describeGap(ns, { view, interruptions }) {
  const nowNs = view?.timeNs ?? 0;
  const isMeasured = interruptions.some(
    ({ kind, fromNs, toNs }) => kind === 'outage' && Math.min(toNs ?? nowNs, nowNs) - fromNs === ns,
  );
  return `${span(ns)} ${isMeasured ? 'measured' : 'inferred'}`;
}
