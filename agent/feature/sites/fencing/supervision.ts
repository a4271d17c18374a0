/** The agent's part in ending a hang: of the agent by the guard, and of the guard by the watchdog. */
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { restartingService } from '../../../../mesh/program/own-service.ts'
import { agentHangsAfterMs } from '../../../control/object/failover-timing.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { isOnTrial } from '../../../framework/release.ts'
import { ownsMachine } from '../../../worker/host/machine-owner.ts'
import type { GuardFiles } from './guard/files.ts'
import { startHeartbeats } from './guard/heartbeat.ts'
import { loadSoftdog } from './host-watchdog.ts'

export interface HungAgent {
  pid: number
  reason: string
}

const activities: Record<string, string> = {
  R: 'was busy',
  D: 'was waiting for a disk',
  T: 'was stopped by a signal',
  t: 'was stopped by a debugger',
}

export class Supervision {
  /** See `watchdogDevices`. Undefined if the guard must not reset this machine. */
  readonly deviceRoot: string | undefined
  /** The previous agent, if the guard has killed it. */
  readonly hungAgent: HungAgent | undefined
  readonly #softdog: Reconciler
  readonly #heartbeats: Reconciler
  #needs = { hasSiteLog: false, hasGuard: false }
  #stopHeartbeats: (() => void) | undefined

  constructor(files: GuardFiles, cgroupRoot: string, log: Logger) {
    const isOwner = ownsMachine(cgroupRoot)
    // An earlier release also armed the watchdog from a container. Each later guard of that boot must keep feeding it.
    this.deviceRoot = isOwner || files.report?.hasWatchdog ? '/' : undefined
    const kill = files.takeKill()
    if (kill) {
      const reason = `the guard killed the agent, because it hung for ${agentHangsAfterMs / 1000} s; it ${activities[kill.state] ?? 'was blocked'}`
      this.hungAgent = { pid: kill.pid, reason }
      log.warn(reason)
    }
    this.#softdog = new Reconciler({
      reconcile: async () => {
        if (!isOwner || !this.#needs.hasSiteLog) return undefined
        await loadSoftdog()
        return 60_000
      },
      failed: ({ message }) => log.debug('softdog was not loaded', { error: message }),
      retry: 60_000,
    })
    this.#heartbeats = new Reconciler({
      reconcile: async () => {
        const isWanted = this.#needs.hasGuard && (await isRestartedAfterKill())
        this.#endHeartbeats()
        if (isWanted && this.#needs.hasGuard) this.#stopHeartbeats = startHeartbeats(files)
      },
      failed: ({ message }) => log.warn('the guard cannot watch this agent yet', { error: message }),
      retry: { firstMs: 5000, maxMs: 600_000 },
    })
  }

  /** softdog is loaded with the site log, so that it is there before the first guarded pod. */
  update(needs: { hasSiteLog: boolean; hasGuard: boolean }): void {
    if (Bun.deepEquals(needs, this.#needs)) return
    this.#needs = needs
    this.#softdog.wake()
    this.#heartbeats.wake()
  }

  /** Does not wait for programs that still run. */
  stop(): void {
    this.#needs = { hasSiteLog: false, hasGuard: false }
    void this.#softdog.stop()
    void this.#heartbeats.stop()
    this.#endHeartbeats()
  }

  #endHeartbeats(): void {
    this.#stopHeartbeats?.()
    this.#stopHeartbeats = undefined
  }
}

/** A hung agent may recover, so it is better than one that nothing starts again. */
async function isRestartedAfterKill(): Promise<boolean> {
  // The supervisor continues as the installed release.
  return isOnTrial || (await restartingService()) !== undefined
}
