// When a run stops before its target.

/** The run stops only at its target. */
export const NO_STOPS = { atPhaseEnd: false, atFindings: false, atEvents: false };
/** Rates and latencies cover the last second, so the story stops one second after its first and its last phase. */
export const FIGURES_NS = 1e9;

/**
 * Whether a sentence waits until the figures show its effect.
 * @param {{ holdsNs?: number | null, shownNs?: number | null }} [caption]
 */
export function awaitsFigures({ holdsNs, shownNs } = {}) {
  return (holdsNs ?? 0) - (shownNs ?? 0) >= FIGURES_NS;
}
