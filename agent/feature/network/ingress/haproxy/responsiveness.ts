import { basename } from 'node:path'
import { threadStates } from './processes.ts'
import { command } from './servers.ts'

/** `gone`: the process has exited, or has stopped listening. */
export type Observation = 'answers' | 'hung' | 'gone'

/** Consecutive checks that found a request unanswered, and those of them in which no thread wanted to run. */
export interface Stall {
  checks: number
  blockedChecks: number
}

export const noStall: Stall = { checks: 0, blockedChecks: 0 }

/** Checks are counted instead of time, so a pause of the agent or of the whole host counts once. */
const limits: Stall = { checks: 60, blockedChecks: 3 }

/**
 * Pure. A process that waits for a CPU or for its pages is slow, and a restart would only add load. A process that
 * sleeps or is stopped while a request waits is hung. HAProxy's own watchdog aborts a thread that spins.
 * @param states the letters of /proc/PID/task/TID/stat
 */
export function nextStall({ checks, blockedChecks }: Stall, states: readonly string[]): Stall {
  const isWorking = states.some((state) => state === 'R' || state === 'D')
  return { checks: checks + 1, blockedChecks: isWorking ? 0 : blockedChecks + 1 }
}

export const isHung = ({ checks, blockedChecks }: Stall): boolean =>
  checks >= limits.checks || blockedChecks >= limits.blockedChecks

/** Observes whether one HAProxy process answers at its admin socket, which its worker threads serve. */
export class Responsiveness {
  /** There is one request at a time, so a thread that never answers its request is not hidden by the others. */
  #isWaiting = false
  #stall = noStall

  constructor(
    readonly pid: number,
    readonly socketPath: string,
    readonly observed: (observation: Observation) => void,
  ) {}

  /** The name of the admin socket, if a request to it is unanswered. */
  get silentSocket(): string | undefined {
    return this.#isWaiting || this.#stall !== noStall ? basename(this.socketPath) : undefined
  }

  /** Call it once a second. It does not wait for the answer. */
  async check(): Promise<void> {
    if (!this.#isWaiting) return void this.request()
    const states = await threadStates(this.pid)
    if (!this.#isWaiting) return
    this.#stall = nextStall(this.#stall, states)
    if (isHung(this.#stall)) this.observed('hung')
  }

  async request(): Promise<void> {
    if (this.#isWaiting) return
    this.#isWaiting = true
    const observation = await command(this.socketPath, ['show version']).then(
      (answer) => (answer ? 'answers' : undefined),
      // Other errors, such as a lack of descriptors in the agent, say nothing about the process.
      ({ code }: NodeJS.ErrnoException) => (code === 'ECONNREFUSED' ? 'gone' : undefined),
    )
    this.#isWaiting = false
    if (observation === undefined) return
    this.#stall = noStall
    this.observed(observation)
  }
}
