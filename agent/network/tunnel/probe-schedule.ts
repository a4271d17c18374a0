import { backoffMs } from '../../../mesh/clock/backoff.ts'
import { innerIndex } from './candidates.ts'
import { maxCandidates, trafficBits } from './shared.ts'

/** A path is dead after this many rounds in a row without a reply. */
export const deadRounds = 4
/** While no path works, all candidates are pinged in this many consecutive rounds. */
const searchRounds = 8
/** The pauses between later sweeps. While no path works they stay below the 30 s for which a NAT keeps a mapping. */
const failingBackoff = { firstMs: 1000, maxMs: 20_000 }
const workingBackoff = { firstMs: 2000, maxMs: 120_000, factor: 4 }

export interface PathState {
  isAlive: boolean
  /** Rounds in a row whose ping or data got no reply. */
  misses: number
  isAwaited: boolean
}

/** What has happened since the previous round. */
export interface Round {
  /** The candidates that exist, by index, and whether each has answered a ping. */
  answered: ReadonlyMap<number, boolean>
  /** The candidate that packets are sent to. */
  current: number | undefined
  /** The `trafficBits` of pods. */
  traffic: number
  elapsedMs: number
}

const unknownPath = (): PathState => ({ isAlive: false, misses: 0, isAwaited: false })

/**
 * Decides which of a peer's candidates to ping in each round, and which of them are alive. A path keeps its state
 * until a ping says otherwise, so traffic that flows in both directions needs no pings except for a rare sweep of all
 * candidates. Pure.
 */
export class ProbeSchedule {
  readonly paths: PathState[] = Array.from({ length: maxCandidates }, unknownPath)
  #sweeps = 0
  #sinceSweepMs = 0
  /** Pods sent packets in the previous round, and nothing has come back. */
  #isDataUnanswered = false
  /** Pod packets arrived in the previous round. */
  #wasHeard = false

  get #hasDirectPath(): boolean {
    return this.paths.some(({ isAlive }, index) => isAlive && index !== innerIndex)
  }

  /** Something has changed, so the next round pings all candidates and the back-off starts again. */
  sweep(): void {
    this.#sweeps = 0
  }

  forget(index: number): void {
    this.paths[index] = unknownPath()
    this.sweep()
  }

  /** Marks all paths as dead, on evidence other than pings. */
  fail(): void {
    for (const path of this.paths) Object.assign(path, { isAlive: false, misses: deadRounds })
    this.sweep()
  }

  /** Returns the indexes to ping now. */
  round(round: Round): number[] {
    const { answered, elapsedMs } = round
    this.#takeReplies(round)
    const inner = this.paths[innerIndex]!
    const probed = answered.has(innerIndex) ? inner : this.paths[round.current ?? innerIndex]!
    const isHeard = this.#takeTraffic(round, probed)
    // If the selected transport fails, the other paths must be judged by the same time.
    if (inner.isAlive && inner.misses === 2)
      for (const path of this.paths) if (path.isAlive) path.misses = Math.max(path.misses, inner.misses)
    this.#sinceSweepMs += elapsedMs
    const isSweep = this.#sinceSweepMs >= this.#pauseMs(probed)
    if (isSweep) {
      this.#sweeps++
      this.#sinceSweepMs = 0
    }
    const isDue = (path: PathState) => (path.isAlive ? path.misses > 0 : path === probed && isHeard)
    const due = [...answered.keys()].filter((index) => isSweep || isDue(this.paths[index]!))
    for (const index of due) this.paths[index]!.isAwaited = true
    return due
  }

  #takeReplies({ answered }: Round): void {
    for (const [index, path] of this.paths.entries()) {
      const wasAlive = path.isAlive
      if (answered.get(index)) Object.assign(path, { isAlive: true, misses: 0 })
      else if (path.isAwaited) path.misses++
      path.isAwaited = false
      if (path.misses >= deadRounds || !answered.has(index)) path.isAlive = false
      if (path.isAlive !== wasAlive) this.sweep()
    }
  }

  /** Received packets count as replies, and sent packets that get none count as a miss. True if any were received. */
  #takeTraffic({ traffic, current, answered }: Round, probed: PathState): boolean {
    const isHeard = (traffic & (trafficBits.receivedByTunnel | trafficBits.receivedByLink)) !== 0
    if (traffic & trafficBits.receivedByTunnel && current !== undefined) this.paths[current]!.misses = 0
    const isAnswered = isHeard || answered.get(this.paths.indexOf(probed)) === true
    const isSent = (traffic & trafficBits.sent) !== 0
    // A packet gets one round for its reply, unless a running conversation has just fallen silent.
    if (isAnswered) probed.misses = 0
    else if (this.#isDataUnanswered || (isSent && this.#wasHeard)) probed.misses ||= 1
    this.#isDataUnanswered = !isAnswered && isSent
    this.#wasHeard = isHeard
    return isHeard
  }

  #pauseMs(probed: PathState): number {
    const isWorking = probed.isAlive && this.#hasDirectPath
    if (this.#sweeps === 0) return 0
    if (isWorking) return backoffMs(workingBackoff, this.#sweeps)
    return backoffMs(failingBackoff, this.#sweeps - searchRounds + 1)
  }
}
