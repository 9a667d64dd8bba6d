// What fits on the display. A display decides the layout only: it never takes away a part that the activity needs.

/** @import { State } from '../types.d.ts' */

/** A narrower window has no room for a text beside the stage, and a lower one has none below it. */
const [BESIDE_WIDTH, BELOW_HEIGHT] = [1000, 480];

/**
 * Whether the display has only the headline and the cluster, in large type, and no panels.
 * @param {State} state
 */
export const isLarge = ({ display }) => display !== 'page';

/**
 * Whether the page shows the text of the lesson. Otherwise it shows the heading of each stop.
 * @param {State} state
 */
export function showsText(state) {
  const { article, activity, isDetailed, tab } = state;
  const isWide = innerWidth >= BESIDE_WIDTH;
  // In a narrow window, a panel takes the place of the text until the reader closes it.
  if (!article || (!isWide && (isDetailed || tab !== ''))) return false;
  return activity.needsText || (!isLarge(state) && (isWide || innerHeight >= BELOW_HEIGHT));
}
