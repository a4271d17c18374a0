import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { LevelGate } from '../../../../cluster/level-gate.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { autonomyUse } from './state.ts'
import { autonomyBlocked } from './warnings.ts'

interface LevelOptions {
  levels: Pick<LevelGate, 'has' | 'tryRaise'>
  isLeader(): boolean
  /** Whether any namespace is autonomous. Wake the reconciler when that changes. */
  isWanted(): boolean
  /** Called when `isEnabled` may have changed. */
  changed(): void
  log: Logger
}

/** A raised level causes no event. The check is local, and runs only while autonomy waits for the level. */
const recheckMs = 1000

/** Enables autonomy once a namespace asks for it and the cluster has the feature level, which the leader raises. */
export class AutonomyLevel {
  readonly reconciler: Reconciler
  warnings: Warning[] = []
  readonly #options: LevelOptions

  constructor(options: LevelOptions) {
    this.#options = options
    this.reconciler = new Reconciler({
      reconcile: () => this.#reconcile(),
      failed: ({ message }) => options.log.info('the feature level is not raised yet', { error: message }),
      retry: recheckMs,
    })
  }

  get isEnabled(): boolean {
    return this.#options.isWanted() && this.#options.levels.has(autonomyUse.level)
  }

  async #reconcile(): Promise<number | undefined> {
    const { levels, isLeader, isWanted, changed } = this.#options
    const isWaiting = () => isWanted() && !this.isEnabled
    const obstacle = isWaiting() && isLeader() ? await levels.tryRaise(autonomyUse) : undefined
    this.warnings = obstacle ? [autonomyBlocked(obstacle)] : []
    changed()
    return isWaiting() ? recheckMs : undefined
  }
}
