// When a run stops before its target.

/** The run stops only at its target. */
export const NO_STOPS = { atPhaseEnd: false, atFindings: false, atEvents: false };
