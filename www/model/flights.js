// Finds the snapshots in flight, for the scene and for the speed of playback.

/** @import { Message, SnapshotKeys, State } from '../types.d.ts' */

/** @typedef {{ keys: SnapshotKeys, message: Message }} Flight */

/**
 * The snapshots in flight, each with its message.
 * @param {State} state
 * @returns {Flight[]}
 */
export function flightsOf({ view, sceneDetails }) {
  return (sceneDetails?.snapshots ?? []).flatMap((keys) => {
    const message = view?.messages.find(({ id }) => id === keys.message);
    return message ? [{ keys, message }] : [];
  });
}
