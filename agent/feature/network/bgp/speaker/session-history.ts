import type { PlannedPeer } from '../model/plan.ts'
import type { Session } from '../shared/sessions.ts'
import { explain, isVague, type ProtocolState } from './bird-output.ts'

const flapWindowMs = 3_600_000
/** The longest default `error wait time` of a BIRD router. */
const errorWaitMs = 300_000
/** A session without an error counts as connecting for this long. BFD gets the same time. */
const patienceMs = 10_000

/** Follows one session through BIRD's log and replies. The log shows flaps that are over before the next query. Pure. */
export class SessionHistory {
  flaps = 0
  /** The times of the last two flaps. */
  #flapsMs: number[] = []
  #isUp = false
  #sinceMs: number
  #cause: string | undefined
  #actualAsn: string | undefined

  constructor(nowMs: number) {
    this.#sinceMs = nowMs
  }

  /** Takes a log line of this session. A restart for a new configuration is not a flap. */
  logged(line: string, nowMs: number): void {
    this.#actualAsn = /Error: Bad peer AS: (\d+)/.exec(line)?.[1] ?? this.#actualAsn
    if (line.includes('Restarting protocol')) this.#enter(false, nowMs)
    else if (line.endsWith('State changed to up')) this.#enter(true, nowMs)
    else if (line.includes('State changed to ')) this.lost(nowMs)
  }

  /** For a session that was established before the log was followed. */
  adopt(nowMs: number): void {
    this.#enter(true, nowMs)
  }

  lost(nowMs: number): void {
    if (!this.#isUp) return
    this.flaps++
    this.#flapsMs = [...this.#flapsMs.slice(-1), nowMs]
    this.#enter(false, nowMs)
  }

  isSettled(nowMs: number): boolean {
    return nowMs - this.#sinceMs > patienceMs
  }

  /** `observed` is BIRD's state, or the reason why the session is not configured. */
  describe(peer: PlannedPeer, observed: ProtocolState | string | undefined, nowMs: number): Session {
    const isFlapping = this.#flapsMs.length === 2 && nowMs - this.#flapsMs[0]! < flapWindowMs
    const session = { peer: peer.name, address: peer.address, ...(isFlapping && { isFlapping }) }
    if (typeof observed === 'string') return { ...session, state: 'down', problem: observed }
    if (observed?.state === 'Established') return { ...session, state: 'established' }
    if (observed?.cause && !(isVague(observed.cause) && this.#cause?.endsWith('Bad peer AS')))
      this.#cause = observed.cause
    if (!this.#cause && !this.isSettled(nowMs - peer.connectSeconds * 1000)) return { ...session, state: 'connecting' }
    const wasUp = nowMs - (this.#flapsMs.at(-1) ?? Number.NEGATIVE_INFINITY) < errorWaitMs
    return { ...session, state: 'down', problem: explain(peer, this.#cause, this.#actualAsn, wasUp) }
  }

  #enter(isUp: boolean, nowMs: number): void {
    this.#isUp = isUp
    this.#sinceMs = nowMs
    this.#cause = undefined
  }
}
