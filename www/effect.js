// How long the run plays after a command, so that the user sees its effect.

import { isCatchingUp } from './view/headline.js';

/** @import { Incident, State } from './types.d.ts' */

/** How long the run plays after a fault, in virtual time: after the recovery, and at most if there is none. */
const [EFFECT_SHOWN_NS, RECOVERY_MAX_NS] = [1e9, 12e9];

/**
 * Whether a fault has stopped writes, and the cluster may still recover by itself.
 * @param {Incident} fault
 * @param {number} nowNs
 */
export function awaitsRecovery({ atNs, affectedKeys, recoveredAfterNs }, nowNs) {
  return affectedKeys !== null && recoveredAfterNs === null && nowNs <= atNs + RECOVERY_MAX_NS;
}

/**
 * Whether the run has played long enough to show the effect of all commands since `fromNs`.
 * @param {State} state
 * @param {number} fromNs
 */
export function hasShownEffect(state, fromNs) {
  const { timeNs = 0, incidents = [] } = state.view ?? {};
  const isBusy = state.commentary?.owesAnswer || isCatchingUp(state);
  const isShown = (/** @type {Incident} */ fault) =>
    !awaitsRecovery(fault, timeNs) &&
    timeNs > fault.atNs + (fault.recoveredAfterNs ?? 0) + EFFECT_SHOWN_NS;
  return (
    timeNs > fromNs + (isBusy ? RECOVERY_MAX_NS : EFFECT_SHOWN_NS) &&
    incidents.every(
      (fault) => (fault.atNs < fromNs && !awaitsRecovery(fault, timeNs)) || isShown(fault),
    )
  );
}
