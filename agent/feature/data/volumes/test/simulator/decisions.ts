import { compareVersions, streamRefusal } from '../../copy/decisions.ts'
import { choose } from '../../decision/choice.ts'
import { failOver, promoteSet } from '../../decision/failover.ts'
import { markFlushed } from '../../decision/handover.ts'
import { inventoryOf } from '../../decision/inventory.ts'
import { nextVersion } from '../../decision/lineage.ts'
import { nextMove } from '../../decision/move.ts'
import { departureNeed, restoreNeed } from '../../decision/needs.ts'
import { place } from '../../decision/placement.ts'
import { confirmPrimary, promote, refilledState } from '../../decision/promote.ts'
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
  promoteSet,
  confirmPrimary,
  refilledState,
  nextVersion,
  inventoryOf,
  choose,
  restoreNeed,
  departureNeed,
  isSwapAllowed: (expectedRevision: number, revision: number): boolean => expectedRevision === revision,
}

export type Decisions = typeof decisions
