import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { writeAtomicallySync } from '../../../../../mesh/file/atomic-file.ts'
import type { Fault } from '../../../../control/object/fencing.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { stateDirectoryOf } from '../../../../worker/runtime/state-directory.ts'
import type { Order } from '../protocol/confirmation.ts'
import type { Contacts } from '../protocol/exchange.ts'
import type { YieldOrder } from '../protocol/fault.ts'
import { type GuardState, mayShareVote } from './tick.ts'

/** What the guard tells the agent, and the guard that replaces it. Add only optional fields. */
export interface GuardReport extends GuardState {
  pid: number
  /** The inode of its executable. */
  executable: number
  atMs: number
  /** The freezer files of the pods that it guards. */
  guarded: string[]
  /** Also true while it is disarmed. */
  hasWatchdog: boolean
  watchdogProblem?: string | undefined
  /** Complete up to `atMs`. Absent while the guard has no peers. */
  contacts?: Contacts | undefined
  /** Present once the lease depends on grants and the watchdog is set for that. See `GuardRecord.waitMs`. */
  fenceWaitMs?: number | undefined
  /** The guard has a pod with external volumes, and a watchdog with which it keeps `GuardRecord.resetsHost`. */
  resetsHost?: boolean | undefined
  /** Present while this server asks to yield. */
  fault?: Fault | undefined
}

/** The last agent that the guard has killed. */
export interface AgentKill {
  pid: number
  /** Of its main thread, as the letter that ps prints. */
  state: string
}

/** The same for all processes, and it includes the time in which the host was suspended. */
export const uptimeMs = (): number => Math.round(Number.parseFloat(readFileSync('/proc/uptime', 'latin1')) * 1000)

/** The agent and its guard share only these files. They are in memory, so a boot forgets them and a dead disk does not block them. */
export class GuardFiles {
  /** @param nowMs the clock of the times in these files */
  constructor(
    readonly directory: string,
    readonly nowMs: () => number = uptimeMs,
  ) {}

  static of({ worker }: Pick<DataDirectory, 'worker'>): GuardFiles {
    return new GuardFiles(`${stateDirectoryOf(resolve(worker))}-guard`)
  }

  get order(): Order | undefined {
    return this.#read('order.json')
  }

  get report(): GuardReport | undefined {
    return this.#read('report.json')
  }

  get isExempt(): boolean {
    return existsSync(join(this.directory, 'exempt'))
  }

  writeOrder(order: Order): void {
    mkdirSync(this.directory, { recursive: true, mode: 0o700 })
    writeAtomicallySync(join(this.directory, 'order.json'), JSON.stringify(order), { sync: 'none' })
  }

  writeReport(report: GuardReport): void {
    writeAtomicallySync(join(this.directory, 'report.json'), JSON.stringify(report), { sync: 'none' })
  }

  get yieldOrder(): YieldOrder | undefined {
    return this.#read('yield.json')
  }

  writeYieldOrder(order: YieldOrder): void {
    writeAtomicallySync(join(this.directory, 'yield.json'), JSON.stringify(order), { sync: 'none' })
  }

  setExempt(isExempt: boolean): void {
    if (isExempt === this.isExempt) return
    if (isExempt) writeFileSync(join(this.directory, 'exempt'), '')
    else rmSync(join(this.directory, 'exempt'))
  }

  /** Withdraws the exemption, and tells whether the guard has armed its watchdog again. */
  prepareToShareVote(): boolean {
    this.setExempt(false)
    return mayShareVote(this.order, this.report, this.nowMs())
  }

  get heartbeatPath(): string {
    return join(this.directory, 'heartbeat.json')
  }

  writeKill(kill: AgentKill): void {
    writeAtomicallySync(join(this.directory, 'kill.json'), JSON.stringify(kill), { sync: 'none' })
  }

  /** Returns each kill once. */
  takeKill(): AgentKill | undefined {
    const kill = this.#read<AgentKill>('kill.json')
    if (kill) rmSync(join(this.directory, 'kill.json'))
    return kill
  }

  /** Undefined unless the guard that wrote the report still runs. */
  get guardPid(): number | undefined {
    const pid = this.report?.pid
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').includes(this.directory) ? pid : undefined
    } catch {
      // It has exited.
      return undefined
    }
  }

  #read<Content>(name: string): Content | undefined {
    const path = join(this.directory, name)
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined
  }
}
