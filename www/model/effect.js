// How long the run plays after a command, so that the user sees its effect.

import { isCatchingUp, lacksQuorum } from './headline.js';

/** @import { Incident, State } from '../types.d.ts' */

/** How long the run plays after a fault, in virtual time: after the recovery, and at most if there is none. */
const [EFFECT_SHOWN_NS, RECOVERY_MAX_NS] = [1e9, 12e9];
/** With held timers: until followers notice that heartbeats have stopped, or have resumed. */
const HELD_SHOWN_NS = 7e8;
/**
 * The run looks for the end of an effect at these intervals of virtual time, and not once a frame. So it pauses at the
 * same moment at any speed and on any machine, and the user's next command finds the same cluster.
 */
export const EFFECT_CHECK_NS = HELD_SHOWN_NS / 2;

/**
 * Whether a fault has stopped writes, and the cluster may still recover by itself. Without a quorum it cannot, and the
 * run plays only until the figures show that. With held timers, it cannot either.
 * @param {Incident} fault
 * @param {State} state
 */
export function awaitsRecovery({ atNs, affectedKeys, recoveredAfterNs }, state) {
  const endNs = atNs + (lacksQuorum(state) ? EFFECT_SHOWN_NS : RECOVERY_MAX_NS);
  if (state.commentary?.holdsTimers) return false;
  return affectedKeys !== null && recoveredAfterNs === null && (state.view?.timeNs ?? 0) <= endNs;
}

/**
 * Whether the run has played long enough to show the effect of all commands since `fromNs`.
 * @param {State} state
 * @param {number} fromNs
 */
export function hasShownEffect(state, fromNs) {
  const { timeNs = 0, incidents = [], shards = [] } = state.view ?? {};
  const { owesAnswer, awaitedNode } = state.commentary ?? {};
  // With held timers, nothing more happens once all nodes have started.
  if (state.commentary?.holdsTimers && !state.view?.phase.running)
    return (
      timeNs >= fromNs + (state.sceneDetails?.starting.length ? RECOVERY_MAX_NS : HELD_SHOWN_NS)
    );
  const isInPhase = state.view?.phase.running && awaitedNode === null;
  const isBusy = owesAnswer || isInPhase || isCatchingUp(state);
  const isShown = (/** @type {Incident} */ fault) =>
    !awaitsRecovery(fault, state) &&
    timeNs > fault.atNs + (fault.recoveredAfterNs ?? 0) + EFFECT_SHOWN_NS;
  const isElecting = shards.some((it) => it.availability !== 'writable') && !lacksQuorum(state);
  return (
    timeNs > fromNs + (isBusy || isElecting ? RECOVERY_MAX_NS : EFFECT_SHOWN_NS) &&
    incidents.every(
      (fault) => (fault.atNs < fromNs && !awaitsRecovery(fault, state)) || isShown(fault),
    )
  );
}
