/** The guard process. It outlives the agent, and nothing else freezes or thaws pods for fencing. */

import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import { guardTickMs } from '../../../../control/object/failover-timing.ts'
import { processesBelow } from '../../../../worker/runtime/cgroup-signals.ts'
import { Prober } from '../../failover/index.ts'
import type { Order } from '../protocol/confirmation.ts'
import { expiredLease } from '../protocol/lease.ts'
import type { GuardedPod } from '../protocol/records.ts'
import { GuardFiles, uptimeMs } from './files.ts'
import { freezePod, killPod, thawPod } from './freezer.ts'
import { HeartbeatWatch } from './heartbeat.ts'
import { lockCode } from './lock-code.ts'
import { type GuardState, type TickFacts, tick } from './tick.ts'
import { Watchdog } from './watchdog.ts'

/** When the host shuts down, the pods get SIGTERM together with the guard. */
const terminationMs = 10_000

/** Returns when no pod is left to guard. An error leaves the watchdog armed. */
export async function runGuard(directory: string, deviceRoot?: string): Promise<void> {
  const files = new GuardFiles(directory)
  lockCode()
  using _lock = await replaceOtherGuard(files)
  const [watchdog, probes] = [new Watchdog(deviceRoot), new HostProbes()]
  const agent = new HeartbeatWatch(files)
  const identity = { pid: process.pid, executable: statSync('/proc/self/exe').ino }
  let state: GuardState = files.report ?? { lease: expiredLease, frozen: [] }
  let leaveMs: number | undefined
  process.on('SIGTERM', () => {
    leaveMs ??= uptimeMs() + terminationMs
  })
  for (; ; await Bun.sleep(guardTickMs)) {
    const atMs = uptimeMs()
    const { isExempt: wasExempt, order } = files
    // An agent without guarded pods shares the vote without waiting, and may then have written this order.
    const isExempt = wasExempt && files.isExempt
    const isLeaving = leaveMs !== undefined && (atMs >= leaveMs || !order?.pods.some(hasProcesses))
    const next = tick(state, { atMs, order, isExempt, isLeaving, replies: probes.collect(), nowMs: uptimeMs() })
    state = next.state
    if (next.probes) probes.ask(order!, atMs)
    else probes.close()
    next.kill.forEach(killPod)
    // The watchdog is armed before a pod may run, but gets more time only after the freeze.
    const freezes = state.frozen.length > 0
    if (!freezes) watchdog.set(next.resetWithinMs)
    next.thaw.forEach(thawPod)
    try {
      const watchdogProblem = watchdog.problem
      files.writeReport({
        ...identity,
        ...state,
        atMs,
        guarded: next.guarded,
        hasWatchdog: !watchdogProblem,
        watchdogProblem,
      })
    } catch {
      // A full /run must not prevent the freeze. The agent warns of the outdated report.
    }
    state.frozen.forEach(freezePod)
    if (freezes) watchdog.set(next.resetWithinMs)
    if (next.exits) return
    agent.killIfHung(atMs)
  }
}

const hasProcesses = ({ freezer }: GuardedPod): boolean => processesBelow(dirname(freezer)).length > 0

/** The other guard hangs or is of another release. It ends only now, so that the pods are never unguarded. */
async function replaceOtherGuard(files: GuardFiles): Promise<Disposable> {
  for (; ; await Bun.sleep(50)) {
    const lock = tryLockDirectory(files.directory)
    if (lock) return lock
    const pid = files.guardPid
    if (pid !== undefined) process.kill(pid, 'SIGKILL')
  }
}

/** Asks the other servers' kernels by ARP or neighbour discovery, while confirmations are overdue. */
class HostProbes {
  #prober: Prober | undefined
  #askedMs = 0

  collect(): TickFacts['replies'] {
    const results = this.#prober?.collect({ repliesOnly: true }) ?? []
    return results
      .filter(({ hasResponded }) => hasResponded)
      .map(({ name }) => ({ host: name, askedMs: this.#askedMs }))
  }

  close(): void {
    this.#prober?.close()
    this.#prober = undefined
  }

  ask({ hosts = {}, ownAddresses = {} }: Order, nowMs: number): void {
    try {
      this.#askedMs = nowMs
      this.#prober ??= new Prober()
      const isKnownTo = (name: string): boolean => !ownAddresses[name] || this.#prober!.hasAddress(ownAddresses[name])
      this.#prober.ask(new Map(Object.entries(hosts).filter(([name]) => isKnownTo(name))), [])
    } catch {
      // A request that cannot be sent gets no reply.
    }
  }
}
