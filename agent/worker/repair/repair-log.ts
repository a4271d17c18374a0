/** The recent repairs of the container runtime. They are kept on disk, because the agent may restart between two repairs. */
import { readFileSync } from 'node:fs'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'

export interface Repair {
  atMs: number
  /** What was damaged, as a sentence. */
  damage: string
}

const hourMs = 3600_000
const maxPerHour = 3
/** A repair is reported for this long. */
const reportedMs = 24 * hourMs

export class RepairLog {
  readonly #file: string
  readonly #clock: Clock
  #repairs: Repair[] = []

  constructor(file: string, clock: Clock) {
    this.#file = file
    this.#clock = clock
    try {
      this.#repairs = [...JSON.parse(readFileSync(file, 'utf8'))]
    } catch {
      // There was no repair yet, or this file is damaged too.
    }
  }

  get latest(): Repair | undefined {
    return this.#within(reportedMs).at(-1)
  }

  /** Throws if there were too many repairs lately. Each writes whole images, which a failing disk should be spared. */
  assertAllowed(damage: string): void {
    const oldest = this.#within(hourMs).at(-maxPerHour)
    if (oldest === undefined) return
    const next = new Date(oldest.atMs + hourMs).toISOString()
    throw new Error(
      `${damage}, after ${maxPerHour} repairs within an hour: check the disk with dmesg. The next repair is at ${next}`,
    )
  }

  async add(damage: string): Promise<void> {
    const repairs = [...this.#within(hourMs), { atMs: this.#clock.nowMs(), damage }]
    this.#repairs = repairs
    // A full disk must not prevent the repair, which frees the containers' files.
    await writeAtomically(this.#file, JSON.stringify(repairs)).catch(() => {})
  }

  /** Leaves out times far in the future, which a wrong clock has recorded. */
  #within(ms: number): Repair[] {
    return this.#repairs.filter(({ atMs }) => Math.abs(this.#clock.nowMs() - atMs) < ms)
  }
}
