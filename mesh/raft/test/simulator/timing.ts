export const timings = ['fixed', 'slow'] as const

/** The kind of heartbeats that all nodes of a run use. */
export type Timing = (typeof timings)[number]
