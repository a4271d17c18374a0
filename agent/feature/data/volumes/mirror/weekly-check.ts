/** Starts the mirror process's check of both images once a week, and keeps its progress across reboots. */
import type { Requeue } from '../../../../framework/reconciler.ts'
import type { Findings, Side } from './side.ts'

const everyMs = 7 * 86_400_000
/** The first check stores the hashes that later tell which side is damaged. */
const firstAfterMs = 3_600_000
const saveEveryMs = 600_000

const nothing: Findings = { repairedRegions: 0, damagedRegions: 0 }

export class WeeklyCheck {
  /** As in the note. Undefined until this agent has asked for the check. */
  #earlier: Findings | undefined
  #nextSaveMs = 0

  constructor(private readonly side: Side) {}

  /** Call it under the lock. Returns when to look again. */
  async advance(): Promise<Requeue> {
    const { side } = this
    const { status, held } = side
    if (status?.role !== 'primary' || status.link !== 'in-sync' || !held.isPrimary) return
    const stored = side.note.check ?? { dueAtMs: Date.now() + firstAfterMs }
    // The clock may have been wrong.
    const note = { ...stored, dueAtMs: Math.min(stored.dueAtMs, Date.now() + everyMs) }
    await side.write({ check: note })
    if (!note.running && note.dueAtMs > Date.now()) return note.dueAtMs - Date.now()

    if (!this.#earlier || !status.check) {
      const { nextRegion, earlier: saved, ...found } = note.running ?? { ...nothing, nextRegion: 0, earlier: nothing }
      // A check that has outlived the previous agent still reports what that agent has saved.
      const earlier = status.check && status.check.nextRegion < status.check.regions ? saved : found
      await side.write({ check: { ...note, running: { ...found, nextRegion, earlier } } })
      await side.request('check', { fromRegion: nextRegion })
      this.#earlier = earlier
      return 0
    }
    const { nextRegion, regions } = status.check
    const found = {
      repairedRegions: this.#earlier.repairedRegions + status.check.repairedRegions,
      damagedRegions: this.#earlier.damagedRegions + status.check.damagedRegions,
    }
    if (nextRegion >= regions) return this.#finish(found)
    if (performance.now() >= this.#nextSaveMs) {
      this.#nextSaveMs = performance.now() + saveEveryMs
      await side.write({ check: { ...note, running: { ...found, nextRegion, earlier: this.#earlier } } })
    }
    return saveEveryMs
  }

  async #finish(last: Findings): Promise<Requeue> {
    const { repairedRegions, damagedRegions } = last
    await this.side.write({ check: { dueAtMs: Date.now() + everyMs, last } })
    this.#earlier = undefined
    if (repairedRegions + damagedRegions > 0) {
      const message = `The weekly check repaired ${repairedRegions} damaged regions, and could not repair ${damagedRegions}. Check both servers' disks.`
      this.side.held.event('Warning', 'VolumeDamaged', message)
    }
    return everyMs
  }
}
