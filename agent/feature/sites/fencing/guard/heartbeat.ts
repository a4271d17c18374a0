/**
 * The agent keeps a file open and changes its time. The guard kills only a process that still has this file open. That excludes a
 * process that has reused the PID, and another release that the agent has executed under its own PID.
 */
import {
  closeSync,
  constants,
  futimesSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
  writeSync,
} from 'node:fs'
import { setAlignedInterval } from '../../../../../mesh/clock/aligned-interval.ts'
import { guardTickMs } from '../../../../control/object/failover-timing.ts'
import { isHung, nextStall, type Stall } from './agent-stall.ts'
import type { GuardFiles } from './files.ts'

/** O_CLOEXEC, which node:fs does not name. */
const closeOnExec = 0o2000000

/** The agent's side. Returns the function that ends the heartbeats, after which the guard leaves this process alone. */
export function startHeartbeats({ heartbeatPath }: GuardFiles): () => void {
  const descriptor = openSync(heartbeatPath, constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | closeOnExec)
  try {
    writeSync(descriptor, JSON.stringify({ pid: process.pid, descriptor }))
  } catch (error) {
    closeSync(descriptor)
    throw error
  }
  // This needs neither space in /run nor another descriptor, so it works whenever the event loop does.
  const stop = setAlignedInterval(() => futimesSync(descriptor, 0, performance.now() / 1000), guardTickMs)
  return () => {
    stop()
    closeSync(descriptor)
  }
}

/** The guard's side. */
export class HeartbeatWatch {
  #stall: Stall | undefined

  constructor(readonly files: GuardFiles) {}

  /** Call it at each tick. */
  killIfHung(atMs: number): void {
    const before = this.#stall
    this.#stall = undefined
    try {
      const { heartbeatPath } = this.files
      const { pid, descriptor } = JSON.parse(readFileSync(heartbeatPath, 'utf8'))
      // A stat of the descriptor could block, if it now belongs to a file on a dead disk.
      if (readlinkSync(`/proc/${pid}/fd/${descriptor}`) !== realpathSync(heartbeatPath)) return
      const fields = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1').split(') ').at(-1)!.split(' ')
      const stall = nextStall(before, { atMs, beat: statSync(heartbeatPath).mtimeMs, majorFaults: Number(fields[9]) })
      if (isHung(stall)) {
        process.kill(pid, 'SIGKILL')
        this.files.writeKill({ pid, state: fields[0]! })
      } else this.#stall = stall
    } catch {
      // No agent sends heartbeats, or it has just exited.
    }
  }
}
