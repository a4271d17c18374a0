import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { growsFirst } from './decisions.ts'
import { makeRoom } from './disk-pressure.ts'
import type { HeldState } from './held-state.ts'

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

/** Gives an image that has left the trash its reservation back. The volume is not mounted without it. */
export async function reserve(held: HeldState): Promise<void> {
  if (!held.image.record.isShelved || held.role === 'orphan') return
  const { fileBytes, allocatedBytes } = await held.image.diskUsage()
  await makeRoom(held, fileBytes - allocatedBytes, true)
  await held.image.reserve()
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
