/** Keeps the writes that a failover left behind. They are never merged, and only a person deletes them. */
import { type Lineage, namesOf, nextVersion } from '../decision/lineage.ts'
import type { Image } from '../image/image.ts'
import { isDiverged } from '../image/image.ts'
import { compareVersions } from './decisions.ts'
import type { Ledger } from './ledger.ts'
import type { VolumeContext } from './volume-context.ts'

/** Turns a former primary into a copy. Its last writes become a version, which is later compared like any other. */
export async function demote({ store, holder, held, run }: VolumeContext): Promise<void> {
  await store.edit(async (ledger, image) => {
    const parent = namesOf(ledger.versions).find((name) => name === ledger.head?.name)
    if (!parent || (await image.hasChangedSince(parent))) {
      const epoch = image.record.primaryEpoch ?? 0
      const last = nextVersion(ledger.head, { node: holder.nodeName, run, epoch, takenAtMs: Date.now() })
      await image.snapshot(last.name)
      // A volume can look changed although no file is.
      if (!parent || !(await image.haveSameFiles({ name: last.name, parent }))) {
        ledger.versions.push(last)
        ledger.head = last
      }
    }
    ledger.settled = ledger.head!.name
    ledger.primary = ledger.freshness = ledger.comparedEpoch = undefined
  })
  await held.image.deleteData()
}

/** Takes the versions from which the primary does not descend out of the ledger, and keeps the newest of them as diverged. */
export async function keepDiverged({ holder, held }: VolumeContext, ledger: Ledger, primary: Lineage): Promise<void> {
  const { remaining, diverged } = compareVersions(ledger.versions, primary)
  ledger.versions = remaining
  if (!diverged || diverged.name === ledger.lastDiverged) return
  const name = `diverged-${diverged.epoch}-${diverged.takenAtMs}`
  await held.image.snapshot(name, diverged.name)
  ledger.lastDiverged = diverged.name
  held.log.warn('writes that the primary lacks were kept as a diverged version', { snapshot: name })
  const message = `${holder.nodeName} has writes that the current primary lacks. They are kept as ${name} until you purge them. To read them, run \`skein volumes clone\` with --diverged.`
  held.event('Warning', 'VolumeDiverged', message)
  held.wake()
}

export async function divergedVersions(image: Image): Promise<{ snapshot: string; keptAtMs: number }[]> {
  if (!(await image.snapshotNames()).some((name) => isDiverged({ name }))) return []
  const snapshots = (await image.snapshots()).filter(isDiverged)
  return snapshots.map(({ name, createdAtMs }) => ({ snapshot: name, keptAtMs: createdAtMs }))
}
