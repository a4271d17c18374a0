import { compareVersions, streamRefusal } from '../../copy/decisions.ts'
import { failOver } from '../../decision/failover.ts'
import { markFlushed } from '../../decision/handover.ts'
import { nextMove } from '../../decision/move.ts'
import { place } from '../../decision/placement.ts'
import { promote } from '../../decision/promote.ts'
import * as holder from '../../holder/decisions.ts'
import * as mirror from '../../mirror/decisions.ts'

/** The product's decisions, in one object so that a test can break any of them. */
export const decisions = {
  ...mirror,
  ...holder,
  compareVersions,
  streamRefusal,
  failOver,
  markFlushed,
  nextMove,
  place,
  promote,
  isSwapAllowed: (expectedRevision: number, revision: number): boolean => expectedRevision === revision,
}

export type Decisions = typeof decisions
