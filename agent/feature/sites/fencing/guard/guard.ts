/** The guard process. It outlives the agent, and nothing else freezes or thaws pods for fencing. */

import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import { lockCode } from '../../../../../mesh/thread/lock-code.ts'
import { challengeEveryMs, guardTickMs } from '../../../../control/object/failover-timing.ts'
import { processesBelow } from '../../../../worker/runtime/cgroup-signals.ts'
import { Prober, type Probes } from '../../failover/index.ts'
import type { Order } from '../protocol/confirmation.ts'
import { Exchange, type OpenSocket } from '../protocol/exchange.ts'
import { expiredLease } from '../protocol/lease.ts'
import { modeOf } from '../protocol/mode.ts'
import type { GuardedPod } from '../protocol/records.ts'
import { DiskProbe } from './disk-probe.ts'
import { FaultWatch } from './fault-watch.ts'
import { GuardFiles, type GuardReport, uptimeMs } from './files.ts'
import * as freezer from './freezer.ts'
import { HeartbeatWatch } from './heartbeat.ts'
import { openGuardSocket } from './socket.ts'
import { type GuardState, type TickFacts, tick } from './tick.ts'
import { Watchdog } from './watchdog.ts'

/** When the host shuts down, the pods get SIGTERM together with the guard. */
const terminationMs = 10_000

/** All that the guard does to its machine. The failover simulator replaces it. */
interface GuardMachine {
  files: GuardFiles
  freezer: freezer.Freezer
  identity: Pick<GuardReport, 'pid' | 'executable'>
  watchdog: Pick<Watchdog, 'set' | 'problem' | 'resetMs'>
  agent: Pick<HeartbeatWatch, 'killIfHung'>
  disk: Pick<DiskProbe, 'sample'>
  openProber(): Probes
  openSocket: OpenSocket
  isLeaving(order: Order | undefined, atMs: number): boolean
}

/** Returns when it has neither pods nor peers. An error leaves the watchdog armed. */
export async function runGuard(directory: string, deviceRoot?: string): Promise<void> {
  const files = new GuardFiles(directory)
  lockCode()
  using _lock = await replaceOtherGuard(files)
  let leaveMs: number | undefined
  process.on('SIGTERM', () => {
    leaveMs ??= uptimeMs() + terminationMs
  })
  await guardPods({
    files,
    freezer,
    identity: { pid: process.pid, executable: statSync('/proc/self/exe').ino },
    watchdog: new Watchdog(deviceRoot),
    agent: new HeartbeatWatch(files),
    disk: new DiskProbe(),
    openProber: () => new Prober(),
    openSocket: openGuardSocket,
    isLeaving: (order, atMs) => leaveMs !== undefined && (atMs >= leaveMs || !order?.pods.some(hasProcesses)),
  })
}

export async function guardPods(machine: GuardMachine): Promise<void> {
  const { files, identity, watchdog, agent } = machine
  const { freezePod, killPod, thawPod } = machine.freezer
  const probes = new HostProbes(machine.openProber)
  const faults = new FaultWatch(files, machine.disk)
  let state: GuardState = files.report ?? { lease: expiredLease, frozen: [] }
  let exchange: Exchange | undefined
  for (; ; await Bun.sleep(exchange ? challengeEveryMs : guardTickMs)) {
    const atMs = files.nowMs()
    const { isExempt: wasExempt, order } = files
    // An agent without guarded pods shares the vote without waiting, and may then have written this order.
    const isExempt = wasExempt && files.isExempt
    const isLeaving = machine.isLeaving(order, atMs)
    if (order?.peers) {
      exchange ??= new Exchange(order.peers, machine.openSocket, files.nowMs)
      exchange.peers = order.peers
    } else {
      exchange?.close()
      exchange = undefined
    }
    const grants = exchange?.contacts.answeredMs
    const next = tick(state, {
      atMs,
      order,
      isExempt,
      isLeaving,
      replies: probes.collect(),
      grants,
      nowMs: files.nowMs(),
    })
    state = next.state
    if (next.probes) probes.ask(order!, atMs)
    else probes.close()
    // Peers learn of a fault from the grants for their own challenges.
    if (next.challenges) exchange?.challenge(next.isQuiet && !exchange.fault)
    else exchange?.pause()
    next.kill.forEach(killPod)
    // The watchdog is armed before a pod may run, but gets more time only after the freeze.
    const freezes = state.frozen.length > 0
    const mode = modeOf(order)
    if (!freezes) watchdog.set(next.resetWithinMs, mode)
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
        resetsHost: next.reset && !watchdogProblem,
        fault: faults.check(exchange, atMs),
        contacts: exchange?.contacts,
        fenceWaitMs: freezes ? undefined : mode.waitToPublish(watchdog.resetMs),
      })
    } catch {
      // A full /run must not prevent the freeze. The agent warns of the outdated report.
    }
    state.frozen.forEach(freezePod)
    if (freezes && next.reset !== 'due') watchdog.set(next.resetWithinMs, mode)
    if (next.exits) return exchange?.close()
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
  #prober: Probes | undefined
  #askedMs = 0

  constructor(private readonly open: () => Probes) {}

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
      this.#prober ??= this.open()
      const isKnownTo = (name: string): boolean => !ownAddresses[name] || this.#prober!.hasAddress(ownAddresses[name])
      this.#prober.ask(new Map(Object.entries(hosts).filter(([name]) => isKnownTo(name))), [])
    } catch {
      // A request that cannot be sent gets no reply.
    }
  }
}
