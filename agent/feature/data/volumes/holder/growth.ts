import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { growsFirst } from './decisions.ts'
import type { HeldState } from './held-state.ts'

/** What a new or growing ext4 takes at once. The rest of its sparse image is no reservation. */
const metadataBytes = 64 * 2 ** 20
const patienceMs = 20_000

/** Frees disk space for an image that becomes this much longer, or throws why that is not possible. */
export async function makeRoom(held: HeldState, addedBytes: number): Promise<void> {
  const bytes = held.volume.spec.filesystem === 'ext4' ? Math.min(addedBytes, metadataBytes) : addedBytes
  if (bytes <= 0 || !held.parts.makeRoom) return
  const room = held.parts.makeRoom({ kind: 'volume', bytes })
  const remedy = await within(patienceMs, room, () => new Error('disk space is still being freed'))
  if (!remedy) return
  throw new Error(
    `the volume needs ${Math.ceil(bytes / 2 ** 20)} MiB of disk space: ${remedy}, or delete volumes in the trash with skein volumes purge`,
  )
}

/** Allocates room for the Volume's size. The primary goes last, so that its data always fits the copies. False while it waits. */
export async function allocate(held: HeldState): Promise<boolean> {
  const { spec, status } = held.volume
  if (spec.sizeBytes <= held.image.record.sizeBytes || held.role === 'orphan' || held.role === 'retiring') return true
  const first = held.role === 'primary' && growsFirst(status, spec.sizeBytes, await held.askOthers())
  if (first) {
    held.event('Normal', 'Resizing', `Waiting for the copy on node ${first} to grow first.`)
    return false
  }
  await makeRoom(held, imageBytesFor(spec) - (await held.image.diskUsage()).allocatedBytes)
  await held.image.allocate(spec.sizeBytes)
  // The next run passes the new size to the mirror and the filesystem.
  held.wake()
  return true
}

/** Gives its reservation back to a btrfs image that release 0.6.0 has trimmed in the trash. The volume is not mounted without it. */
export async function reserve(held: HeldState): Promise<void> {
  if (!held.image.record.isShelved || held.role === 'orphan') return
  const { fileBytes, allocatedBytes } = await held.image.diskUsage()
  await makeRoom(held, fileBytes - allocatedBytes)
  await held.image.reserve?.()
}

/** Gives the filesystem and its size limit what is allocated. False while a mirror keeps its old size, because its peer is away. */
export async function applySize(held: HeldState): Promise<boolean> {
  const { image } = held
  const { sizeBytes } = image.record
  if (held.appliedBytes === sizeBytes || held.role === 'orphan' || held.seal || !image.isMounted) return true
  if (!(await image.resize(sizeBytes))) return false
  held.appliedBytes = sizeBytes
  return true
}
