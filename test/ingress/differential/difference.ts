import type { Observation, Probe } from './exchange.ts'

/** A known difference from a reference proxy. */
export interface Difference {
  /** For the manual, as Markdown. */
  text: string
  explains(found: { probe: Probe; field: string; skein: Observation; reference: Observation }): boolean | undefined
}
