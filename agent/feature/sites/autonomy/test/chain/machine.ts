/** What fencing sees of a host during one boot: /run, cgroups, the watchdog and systemd. */

import { guardTickMs, watchdogMs } from '../../../../../control/object/failover-timing.ts'
import { isHung, nextStall, type Stall } from '../../../fencing/guard/agent-stall.ts'
import { GuardFiles, type GuardReport } from '../../../fencing/guard/files.ts'
import type { Freezer } from '../../../fencing/guard/freezer.ts'
import { guardPods } from '../../../fencing/guard/guard.ts'
import { GuardLauncher } from '../../../fencing/guard/launcher.ts'
import type { Machine } from '../../../fencing/machine.ts'
import type { Order } from '../../../fencing/protocol/confirmation.ts'
import type { YieldOrder } from '../../../fencing/protocol/fault.ts'
import { ArpSocket, GuardPort } from './network.ts'
import { after, Process } from './process.ts'
import type { Server } from './server.ts'

const [guardStartMs, agentRestartMs, rebootMs] = [300, 5000, 60_000]
/** A device whose shortest timeout is 15 s, and which resets at its second expiry. */
const slowResetMs = 30_000

class MemoryFiles extends GuardFiles {
  readonly stored: {
    order?: Order
    yieldOrder?: YieldOrder
    report?: GuardReport
    isExempt?: boolean
    guard?: Process
  } = {}

  constructor(server: Server) {
    super('/nonexistent', () => server.uptimeMs())
  }

  override get order() {
    return this.stored.order
  }

  override get yieldOrder() {
    return this.stored.yieldOrder
  }

  override get report() {
    return this.stored.report
  }

  override get isExempt() {
    return this.stored.isExempt === true
  }

  override get guardPid() {
    return this.stored.guard?.isAlive ? 0 : undefined
  }

  override writeOrder = (order: Order) => void Object.assign(this.stored, { order })
  override writeYieldOrder = (yieldOrder: YieldOrder) => void Object.assign(this.stored, { yieldOrder })
  override writeReport = (report: GuardReport) => {
    this.stored.report = JSON.parse(JSON.stringify(report))
  }
  override setExempt = (isExempt: boolean) => void Object.assign(this.stored, { isExempt })
}

export class SimulatedMachine {
  readonly files: MemoryFiles
  readonly port: GuardPort
  #canStartGuard = true
  #isStarting = false
  #reset: Timer | undefined
  /** The agent that sends heartbeats. */
  #supervised: Process | undefined

  /** A pod's freezer is its uid. */
  readonly #freezer: Freezer = {
    hasFreezer: (uid) => this.server.containers.has(uid),
    freezePod: (uid) => {
      const { containers, frozen, world, name } = this.server
      if (!containers.has(uid) || frozen.has(uid)) return
      frozen.add(uid)
      world.note('pod frozen', name)
    },
    thawPod: (uid) => void this.server.frozen.delete(uid),
    killPod: (uid) => {
      const { server } = this
      if (!server.containers.has(uid)) return
      server.stopContainer(uid)
      after(100, () => server.inAgent(() => server.agent?.noticeExit()))
    },
  }

  constructor(private readonly server: Server) {
    this.files = new MemoryFiles(server)
    this.port = new GuardPort(server)
  }

  get isHung(): boolean {
    return this.files.stored.guard?.isStalled === true
  }

  /** @param isPermanent no other guard starts either, as when the executable's disk is dead */
  hang(isPermanent = false): void {
    const { guard } = this.files.stored
    if (guard) guard.isStalled = true
    this.#canStartGuard = !isPermanent
    this.server.world.note('guard hangs', this.server.name)
  }

  repair(): void {
    this.#canStartGuard = true
    this.server.faults.repair()
  }

  powerOff(): void {
    this.#canStartGuard = false
    this.#killGuard()
    clearTimeout(this.#reset)
  }

  forAgent(): Machine {
    const { files, server } = this
    const launcher = new GuardLauncher(files, undefined)
    launcher.ensure = () => {
      if (launcher.isWorking || this.#isStarting) return
      this.#isStarting = true
      after(guardStartMs, () => this.#startGuard())
    }
    const update = ({ hasGuard = false } = {}) => {
      this.#supervised = hasGuard ? server.process : undefined
    }
    return {
      files,
      launcher,
      freezer: this.#freezer,
      onLink: { of: (hosts) => hosts, ownAddresses: undefined },
      supervision: { update, stop: update, deviceRoot: undefined, hungAgent: undefined },
    }
  }

  #killGuard(): void {
    const { guard } = this.files.stored
    if (guard) guard.isAlive = false
  }

  async #startGuard(): Promise<void> {
    const { server, files } = this
    this.#isStarting = false
    if (!this.#canStartGuard) return
    this.#killGuard()
    const guard = new Process(server.clockRate)
    files.stored.guard = guard
    await guard.run(() =>
      guardPods({
        files,
        freezer: this.#freezer,
        identity: { pid: 0, executable: 0 },
        watchdog: {
          set: (withinMs) => this.#setWatchdog(withinMs),
          get problem() {
            return server.watchdog === 'none' ? 'the kernel has no suitable device' : undefined
          },
          get resetMs() {
            return server.watchdog === 'slow' ? slowResetMs : undefined
          },
        },
        agent: { killIfHung: this.#watchAgent() },
        disk: server.faults,
        openProber: () => new ArpSocket(server),
        openSocket: (receive) => this.port.open(guard, receive),
        isLeaving: () => false,
      }),
    )
    guard.isAlive = false
  }

  /** Hardware takes all the time that the guard allows it. */
  #setWatchdog(withinMs: number | undefined): void {
    const { server } = this
    clearTimeout(this.#reset)
    if (withinMs === undefined || server.watchdog === 'none') return
    const times = { softdog: Math.min(withinMs, watchdogMs), hardware: withinMs, slow: slowResetMs }
    this.#reset = after(times[server.watchdog] / server.clockRate, () => {
      server.world.note('watchdog reset', server.name)
      server.cutPower()
      this.#startAfter(rebootMs)
    })
  }

  #watchAgent(): (atMs: number) => void {
    let stall: Stall | undefined
    let beat = 0
    return (atMs) => {
      if (this.#supervised?.isRunning) beat += guardTickMs
      stall = this.#supervised?.isAlive ? nextStall(stall, { atMs, beat, majorFaults: 0 }) : undefined
      if (!stall || !isHung(stall)) return
      this.server.killAgent()
      this.#startAfter(agentRestartMs)
    }
  }

  /** Unless the power fails meanwhile. */
  #startAfter(ms: number): void {
    const { server } = this
    const { guard } = server
    after(ms, () => server.guard === guard && server.start())
  }
}
