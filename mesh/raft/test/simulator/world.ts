import type { Random } from '../../../../test/random/random.ts'
import type { Limits } from '../../options.ts'
import type { Invariants } from './invariants.ts'
import type { Mutation } from './mutations.ts'
import type { Network } from './network.ts'
import type { Schedule } from './schedule.ts'
import type { Timing } from './timing.ts'

/** What a simulated node lives in. */
export interface World {
  readonly random: Random
  readonly schedule: Schedule
  readonly network: Network
  readonly timing: Timing
  readonly invariants: Invariants
  readonly mutation: Mutation | undefined
  readonly limits: Partial<Limits>
  /** Nodes whose process runs, and how far their state is. */
  readonly running: readonly { readonly applied: number }[]
}
