import type { Semaphore } from '../concurrency/semaphore.ts'
import type { IntentLog } from './intent-log.ts'
import type { Change } from './message.ts'
import type { Replica } from './replica.ts'

/** The parts of a primary that a resync and a check use. */
export interface Source {
  replica: Replica
  intents: IntentLog
  /** While it is held, no other change reaches the image or is forwarded. */
  turn: Semaphore
  /** Sends a change to the standby. Hold the turn. */
  forward(change: Change): void
  /** Resolves when the window has room. */
  untilRoom(): Promise<void>
}
