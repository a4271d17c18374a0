/** The guard process. It outlives the agent, and nothing else freezes or thaws pods for fencing. */

import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import { guardTickMs, probeAfterMs } from '../../../../control/object/failover-timing.ts'
import { processesBelow } from '../../../../worker/runtime/cgroup-signals.ts'
import { Prober } from '../../failover/index.ts'
import type { Order } from '../protocol/confirmation.ts'
import { expiredLease, type Hosts, type Lease, mayRun, withAnswer, withConfirmation } from '../protocol/lease.ts'
import { GuardFiles, uptimeMs } from './files.ts'
import { freezePod, killPod, thawPod } from './freezer.ts'
import { Watchdog } from './watchdog.ts'

/** When the host shuts down, the pods get SIGTERM together with the guard. */
const terminationMs = 10_000

/** Returns when no pod is left to guard. An error leaves the watchdog armed. */
export async function runGuard(directory: string, watchdogPath?: string): Promise<void> {
  const files = new GuardFiles(directory)
  using _lock = await replaceOtherGuard(files)
  const [watchdog, probes] = [new Watchdog(watchdogPath), new HostProbes()]
  const identity = { pid: process.pid, executable: statSync('/proc/self/exe').ino }
  let { lease = expiredLease, frozen = [] } = files.report ?? {}
  let leaveMs: number | undefined
  process.on('SIGTERM', () => {
    leaveMs ??= uptimeMs() + terminationMs
  })
  for (; ; await Bun.sleep(guardTickMs)) {
    // In this order, the exemption held at `atMs` or later.
    const atMs = uptimeMs()
    const { isExempt, order } = files
    const guarded = (order?.pods ?? []).map(({ freezer }) => freezer)
    if (order) lease = probes.extend(withConfirmation(lease, isExempt ? atMs : order.confirmedMs), order, atMs)
    const isLeaving = leaveMs !== undefined && (atMs >= leaveMs || !guarded.some(hasProcesses))
    const stopped = isLeaving || !mayRun(lease, order?.hosts, uptimeMs()) ? guarded : []
    if (order?.isFinal) stopped.forEach(killPod)
    const wanted = order?.isFinal ? [] : stopped
    frozen.filter((freezer) => !wanted.includes(freezer)).forEach(thawPod)
    frozen = wanted
    try {
      files.writeReport({ ...identity, atMs, lease, guarded, frozen, hasWatchdog: watchdog.isArmed })
    } catch {
      // A full /run must not prevent the freeze. The agent warns of the outdated report.
    }
    frozen.forEach(freezePod)
    // Also before an exit, because a killed guard may have left it armed.
    watchdog.feed()
    if (isLeaving || guarded.length === 0) return watchdog.disarm()
  }
}

const hasProcesses = (freezer: string): boolean => processesBelow(dirname(freezer)).length > 0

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

  extend(lease: Lease, { hosts, ownAddresses = {} }: Order, nowMs: number): Lease {
    let extended = lease
    for (const { name, hasResponded } of this.#prober?.collect({ repliesOnly: true }) ?? [])
      if (hasResponded) extended = withAnswer(extended, name, this.#askedMs)
    if (hosts && nowMs - lease.confirmedMs >= probeAfterMs && mayRun(extended, hosts, nowMs))
      this.#ask(hosts, ownAddresses, nowMs)
    else {
      this.#prober?.close()
      this.#prober = undefined
    }
    return extended
  }

  #ask(hosts: Hosts, ownAddresses: Hosts, nowMs: number): void {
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
