/** Detects a lack of CPU from the kernel's run-queue delay, which includes throttling by a cgroup's quota. */
import { readFileSync } from 'node:fs'

export interface CpuTimes {
  atMs: number
  ranMs: number
  /** The time in which the thread was runnable but had no CPU. */
  waitedMs: number
}

/** The totals of the process's main thread. */
export function readCpuTimes(): CpuTimes {
  const atMs = performance.now()
  try {
    const [ranNs = 0, waitedNs = 0] = readFileSync('/proc/self/schedstat', 'utf8').split(' ').map(Number)
    return { atMs, ranMs: ranNs / 1e6, waitedMs: waitedNs / 1e6 }
  } catch {
    // The kernel lacks CONFIG_SCHED_INFO, or the process has no free file descriptor.
    return { atMs, ranMs: 0, waitedMs: 0 }
  }
}

export const cpuSampleMs = 10_000
const sustainedMs = 40_000

/** Judges samples that are taken about every `cpuSampleMs`. Pure. */
export class CpuStarvation {
  /** Since the previous sample, the thread waited so much that its round-trip times say nothing about the network. */
  isContended = false
  /** For `sustainedMs`, the thread waited more than half of the time, and got less than a tenth of the CPU time that it asked for. */
  isStarved = false
  /** The newest sample that is `sustainedMs` old, and all later ones. */
  readonly #samples: CpuTimes[] = []

  sample(now: CpuTimes): void {
    // The totals could not be read.
    if (now.ranMs === 0) return
    const waitingShare = (from: CpuTimes): number => (now.waitedMs - from.waitedMs) / (now.atMs - from.atMs)
    const isOld = (from: CpuTimes): boolean => now.atMs - from.atMs >= sustainedMs
    const previous = this.#samples.at(-1)
    this.isContended = previous !== undefined && waitingShare(previous) > 0.3
    this.#samples.push(now)
    this.#samples.splice(0, Math.max(0, this.#samples.findLastIndex(isOld)))
    const first = this.#samples[0]!
    // Lower limits end the state, so that it does not flap.
    const [minShare, minRatio] = this.isStarved ? [0.25, 4] : [0.5, 9]
    const ratio = (now.waitedMs - first.waitedMs) / (now.ranMs - first.ranMs)
    this.isStarved = isOld(first) && waitingShare(first) > minShare && ratio > minRatio
  }
}

/** The state of this process. An agent samples it; in other processes it reports nothing. */
export const ownCpu = new CpuStarvation()
