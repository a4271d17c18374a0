/** The images of volumes in the trash: when they are shelved, and how they give way. worker/disk-space decides the latter. */
import { type ReplicatedVolume, trashAgeSeconds } from '../../../../../api/object/volume-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import type { EarlyPurges } from '../../../../worker/disk-space/early-purges.ts'
import type { Removable } from '../../../../worker/disk-space/owner.ts'
import { type Amount, type DeletedVolume, recentMs } from '../../../../worker/disk-space/policy.ts'
import { trustsPeer } from '../decision/mode.ts'
import { succeeds } from '../image/program.ts'
import { finalCopyOf } from './final-copy.ts'
import type { HeldState } from './held-state.ts'
import { isWronglyTrashed, timelineNote } from './restored-cluster.ts'

/** A frozen mirror can block its holder for ever, and a holder may itself be waiting for room. */
const patienceMs = 20_000

/** Volumes that a VolumeSnapshot or an unfinished clone needs are not spare. */
function isSpare(held: HeldState, { status }: ReplicatedVolume = held.volume): boolean {
  const { record, parts, name } = held
  if (!record || status.trashedAt === undefined || status.snapshots?.length || parts.users.isUsed(name)) return false
  const isFilledFromIt = ({ spec: { source }, status }: ReplicatedVolume): boolean =>
    source !== undefined && 'volume' in source && source.volume === name && !status.populated
  return !isWronglyTrashed(held, status) && !parts.volumes?.().some(isFilledFromIt)
}

/** An image below a mirror stays as it is, because its blocks must remain the same as its peer's. */
export function belongsOnShelf(held: HeldState): boolean {
  const { record, role, volume, stored } = held
  const isPlain = !record?.isLayered && (!volume.status.mirror || (role === 'primary' && !trustsPeer(volume.status)))
  return isPlain && role !== 'orphan' && volume === stored && isSpare(held)
}

/** A mirror lasts through the first day, so that an undo returns a volume that can fail over at once. */
export function isMirrorExpired(held: HeldState): boolean {
  const isOld = trashAgeSeconds(held.volume.status) * 1000 >= recentMs
  return isOld && held.record?.isLayered === true && held.isPrimary && isSpare(held)
}

/** Makes the primary's image a plain one, which the next run shelves. The mirror needs a full resync if the volume returns. */
export async function endMirror(held: HeldState): Promise<void> {
  await held.unmount()
  await held.layer?.remove()
  held.wake()
}

/** Stops all work on the image, and gives up its mount and its unused space. */
export async function shelve(held: HeldState): Promise<void> {
  held.servedEpoch = held.appliedBytes = undefined
  await held.stopHooks()
  await held.image.note(timelineNote(held))
  await held.image.note({ isShelved: true })
  await held.image.close()
}

/** Frees disk space for this volume's image, or throws why that is not possible. */
export async function makeRoom(held: HeldState, bytes: number, isReturning = false): Promise<void> {
  const { spec, status } = held.volume
  if (bytes <= 0 || status.trashedAt || !held.parts.makeRoom) return
  const room = held.parts.makeRoom({ kind: 'volume', bytes, namespace: spec.claim.namespace, isReturning })
  const remedy = await within(patienceMs, room, () => new Error('disk space is still being freed'))
  if (remedy) throw new Error(`the volume needs ${Math.ceil(bytes / 2 ** 20)} MiB of disk space: ${remedy}`)
}

/** The holders that did not respond to a purge. They are not asked again until they have. */
const blocked = new WeakSet<HeldState>()

export function trashedImages(all: Iterable<HeldState>, earlyPurges: Pick<EarlyPurges, 'during'>): Removable[] {
  const spare = [...all].filter((held) => !blocked.has(held) && isSpare(held))
  return spare.map((held) => {
    const { name: id, role, volume, image } = held
    const ageMs = trashAgeSeconds(volume.status) * 1000
    const deleted: DeletedVolume = { id, claim: volume.spec.claim, ageMs, isReplica: role !== 'primary' }
    const sizeBytes = (): Promise<number> =>
      image.diskUsage().then(
        ({ allocatedBytes }) => allocatedBytes,
        () => 0,
      )
    async function remove(missing: Amount): Promise<Amount> {
      let isLate = false
      // An image takes only a few inodes.
      if (missing.bytes <= 0) return { bytes: 0, inodes: 0 }
      await finalCopyOf(held)?.done
      const bytes = await sizeBytes()
      blocked.add(held)
      const purging = held
        .exclusively(async () => {
          // The unused space of a volume that has just been deleted may be enough.
          if (belongsOnShelf(held)) await succeeds(shelve(held))
          const trimmedBytes = bytes - (await sizeBytes())
          const isEnough = trimmedBytes >= missing.bytes
          return !isEnough && !isLate && (await purge(held, deleted, earlyPurges)) ? bytes : trimmedBytes
        })
        .finally(() => {
          held.isGivingWay = false
          blocked.delete(held)
        })
      const late = (): Error => {
        isLate = true
        return new Error(`the deleted volume ${id} does not respond`)
      }
      return { bytes: await within(patienceMs, purging, late), inodes: 0 }
    }
    return { kind: 'trash', ...deleted, sizeBytes, remove }
  })
}

/**
 * The volume stays in the trash while another node has an image of it, or may have one. This node stops reporting its image
 * before it asks, so of two nodes that give way at once, at least one finds that it is the last.
 */
async function hasLastImage(held: HeldState): Promise<boolean> {
  if (held.role === 'orphan' || held.volume.status.purged) return false
  held.isGivingWay = true
  const { reports, silent } = await held.hearOthers([])
  const mayHaveImage = reports.some(({ capacityBytes, error, missing }) => capacityBytes > 0 || (error && !missing))
  return !mayHaveImage && !silent.some((node) => held.parts.isKnown(node))
}

async function purge(
  held: HeldState,
  deleted: DeletedVolume,
  earlyPurges: Pick<EarlyPurges, 'during'>,
): Promise<boolean> {
  // Without quorum, this rejects before the purge is announced.
  if (held.role === 'primary') await held.update(() => undefined)
  const isLast = await hasLastImage(held)
  // After an undelete, the image that a copy has just reported may be a new, empty one.
  if (!isLast && held.role === 'primary') await held.update(() => undefined)
  if (!isSpare(held)) return false
  const remove = async (): Promise<void> => {
    // Through the cluster, so that either this or a concurrent undelete fails.
    if (isLast) await held.update((state, volume) => (isSpare(held, volume) ? { ...state, purged: true } : undefined))
    // The hooks keep running meanwhile, because only they can thaw a mirror that loses its standby.
    if (!held.volume.status.purged && isSpare(held)) await held.unmount()
    if (isSpare(held)) await held.giveUp('remove')
  }
  await (held.volume.status.purged ? remove() : earlyPurges.during(deleted, remove))
  if (held.record) return false
  const message = `The deleted volume ${held.name} was purged from node ${held.parts.nodeName}, because its disk space is needed.`
  held.event('Warning', 'VolumePurged', message)
  return true
}
