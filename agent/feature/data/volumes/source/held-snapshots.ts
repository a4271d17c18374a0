import type { Client } from '../../../../../api/client/client.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import type { HeldVolume } from '../holder/plugin.ts'
import { userSnapshotPrefix } from '../snapshot/kinds.ts'

/** Makes the user snapshots in a mounted image agree with the Volume's list. */
export async function reconcileSnapshots(held: HeldVolume, nodeName: string, client: Client): Promise<void> {
  const { image, volume } = held
  const present = (await image.snapshotNames()).filter((name) => name.startsWith(userSnapshotPrefix))
  const surplusIn = ({ status: { snapshots = [], retiring = [] } }: ReplicatedVolume) =>
    present.filter(
      (name) => !snapshots.some((one) => one.name === name && (one.node === nodeName || !retiring.includes(nodeName))),
    )
  if (surplusIn(volume).length > 0 && !image.record.hasUncheckedSnapshots) {
    // A snapshot can arrive from the primary before this node has seen its entry.
    for (const name of surplusIn(await client.resource(replicatedVolumes).get(held.name)))
      await image.deleteSnapshot(name)
  }
  if (!held.isPrimary || !volume.status.populated) return
  for (const { name, node } of volume.status.snapshots ?? []) {
    // A new primary takes over the snapshots that it has received as a copy.
    if (node === nodeName || (node && !present.includes(name))) continue
    await image.snapshot(name)
    const takenAt = new Date((await image.snapshots()).find((one) => one.name === name)!.createdAtMs).toISOString()
    await held.update((state, { spec }) => {
      if (state.epoch !== volume.status.epoch || !state.snapshots) return undefined
      const facts = { takenAt, sizeBytes: state.capacityBytes ?? spec.sizeBytes }
      const snapshots = state.snapshots.map((one) => (one.name === name ? { ...facts, ...one, node: nodeName } : one))
      return { ...state, snapshots }
    })
  }
}
