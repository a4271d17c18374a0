/** The steps that give a node the right kind of image for its role, and take it away. */

import { imageBytesFor, modeOf } from '../../../../../api/object/volume-kind.ts'
import { withRetiring } from '../decision/primary-change.ts'
import { isDiverged } from '../image/image.ts'
import { succeeds } from '../image/program.ts'
import { hasSuccessor, isAbandoned, isFullyHeld } from './decisions.ts'
import { makeRoom } from './growth.ts'
import type { HeldState } from './held-state.ts'

const mountAttempts = 3

export function missingData(held: HeldState): Error {
  held.isMissing = true
  return new Error(
    `the volume's data is missing on its primary ${held.parts.nodeName}: mount the disk that has it and restart Skein, promote a copy with \`skein volumes promote\`, or restore a backup`,
  )
}

/** After a boot, this node may see an earlier state than the one that it last acted on. */
async function confirmRole(held: HeldState): Promise<void> {
  const { role } = held
  await held.update(() => undefined)
  if (role !== held.role) throw new Error("this node's role has changed")
}

/** The name of the copy that this node keeps until its new mirror is complete. */
export const keptCopyOf = ({ parts, name }: HeldState): string | undefined =>
  parts.images.list().find(({ record }) => record.keptFor === name && record.volume !== name)?.record.volume

/**
 * A former primary that wrote alone becomes a plain image, so that its last writes are compared like those of any copy. A standby that
 * was replaced before its first resync ended gets the copy back that it has kept.
 */
async function leaveMirror(held: HeldState): Promise<void> {
  const { role, record, layer, parts, name } = held
  const kept = keptCopyOf(held)
  if (role === 'primary' || role === 'mirror') return
  const isReplaced = kept !== undefined && record?.isNewMirror === true
  if (layer && (isReplaced || (await layer.divergence()) === 'wrote-alone')) {
    await confirmRole(held)
    await held.unmount()
    await (isReplaced ? held.giveUp('remove') : layer.remove())
  }
  if (kept && !held.record) await parts.images.putBack(kept, name)
  held.startHooks()
}

/** Creates the image if this node needs one. */
export async function provideImage(held: HeldState): Promise<void> {
  const before = held.role
  if (held.record && (await held.image.hasFailed?.())) {
    held.log.warn('the mirror process has closed the image; restarting the pods, and mounting the volume again')
    await held.killUsers()
    await held.unmount()
  }
  if (held.record && isAbandoned(held.volume.status, held.record)) await held.giveUp('remove')
  if (held.volume.spec.mode === 'copied') await leaveMirror(held)
  if (before !== held.role) throw new Error("this node's role has changed")
  const { name, role, parts } = held
  const { spec, status } = held.volume
  if (parts.images.unreadable.has(name)) throw new Error(parts.images.unreadable.get(name))
  if (role === 'orphan' || role === 'retiring') return
  const isLayered = modeOf(held.volume) === 'mirrored' && role !== 'copy'
  if (held.record && Boolean(held.record.isLayered) !== isLayered) {
    if (role === 'primary') {
      // Only a promoted copy of the class `mirrored` changes here. See primary-mode.ts for other primaries.
      if (spec.mode === 'copied' || held.record.primaryEpoch !== undefined) return
      await held.unmount()
      await held.image.close()
      await held.image.note({ isLayered, notes: { mirror: undefined } })
    } else if (isLayered && spec.mode === 'copied') {
      await confirmRole(held)
      if (await mayHoldUniqueData(held)) throw new Error('a mirror would overwrite snapshots that only this node has')
      await held.image.note({ keptFor: name })
      await held.giveUp('setAside')
    } else {
      // A resync overwrites a copy's snapshots, and a former mirror may be partly resynchronized.
      if (!(await isPrimaryServing(held)))
        throw new Error(`waiting for node ${status.primary} before replacing the image`)
      await held.giveUp((await mayHoldUniqueData(held)) ? 'setAside' : 'remove')
    }
  }
  if (held.record || status.trashedAt) return
  if (role === 'primary' && status.populated) throw missingData(held)
  const { mode, filesystem, claim, sizeBytes } = spec
  const isNewMirror = (mode === 'copied' && role === 'mirror') || undefined
  await makeRoom(held, imageBytesFor(spec))
  const { epoch } = status
  // Otherwise the first primary would mount the image twice.
  const startsLayered = isLayered || (role === 'primary' && spec.prefersMirror === true && parts.canMirror?.() === true)
  await parts.images.create({
    volume: name,
    mode,
    filesystem,
    claim,
    sizeBytes,
    epoch,
    isLayered: startsLayered,
    isNewMirror,
  })
  held.startHooks()
}

async function isPrimaryServing(held: HeldState): Promise<boolean> {
  const { epoch } = held.volume.status
  return (await held.askOthers()).some(({ primaryEpoch, missing }) => primaryEpoch === epoch && !missing)
}

export async function mayHoldUniqueData(held: HeldState): Promise<boolean> {
  const { image, volume, parts } = held
  if (held.layer) return (await held.layer.divergence()) !== 'none'
  await image.mount()
  const hasSnapshots = volume.status.snapshots?.some(({ node }) => node === parts.nodeName)
  return image.hasData() || hasSnapshots || (await image.snapshots()).some(isDiverged)
}

/** Brings up the image of a node that is not the primary. */
export async function follow(held: HeldState): Promise<void> {
  const { image, layer, role } = held
  const formerPrimary = { primaryEpoch: undefined, sealedAt: undefined }
  if (layer) {
    await held.unmount()
    if (role !== 'mirror') return layer.down()
    await layer.follow()
    const { mirror, epoch } = held.volume.status
    if (mirror?.state === 'current' && image.record.primaryEpoch !== epoch) await image.note(formerPrimary)
  } else if (role !== 'orphan') {
    if (!(await mountOrReplace(held))) return
    for (const hooks of held.hooks ?? []) if (image.hasData()) await hooks.demoted?.()
    if (!image.hasData()) await image.note(formerPrimary)
  }
}

/**
 * Replaces an image that cannot be mounted by an empty one, which the primary then fills. The old image stays as an orphan.
 * If the host is at fault, the new image cannot be mounted either, and nothing changes. Returns false after a replacement.
 */
async function mountOrReplace(held: HeldState): Promise<boolean> {
  const { image, parts } = held
  try {
    await image.mount()
    held.failedMounts = 0
    return true
  } catch (error) {
    if (++held.failedMounts < mountAttempts || !(await isPrimaryServing(held))) throw error
    const problem = `the image on node ${parts.nodeName} cannot be mounted (${(error as Error).message})`
    await held.stopHooks()
    await parts.images
      .replace(held.name, async () => {
        if (await succeeds(image.mount())) throw new Error('it works again')
      })
      .catch(({ message }: Error) => Promise.reject(new Error(`${problem}, and was not replaced: ${message}`)))
    held.failedMounts = 0
    held.appliedBytes = undefined
    held.event(
      'Warning',
      'VolumeDamaged',
      `A copy is being rebuilt, because ${problem}. That image is kept as an orphan.`,
    )
    held.wake()
    await image.close()
    return false
  }
}

/** Deletes a former holder's image once it is not needed. Returns whether that is done. */
export async function retire(held: HeldState): Promise<boolean> {
  const { record, parts } = held
  const { status } = held.volume
  if (record?.hasUncheckedSnapshots && !record.isLayered) return false
  const isUnique = record !== undefined && (await mayHoldUniqueData(held))
  if (record) {
    if ((isUnique && !record.isLayered) || held.hooks?.some((hooks) => hooks.mayRetire?.() === false)) return false
    if (!isFullyHeld(status, await held.askOthers())) return false
    // A former mirror is not mounted, and has no version to compare.
    const own = record.isLayered ? [] : await held.ownReport()
    if (!hasSuccessor(parts.nodeName, status, [...(await held.askOthers(true)), ...own])) return false
  }
  // The name goes first, so that nobody promotes an image that is being deleted. A crash in between leaves an orphan.
  const others = status.retiring?.filter((node) => node !== parts.nodeName) ?? []
  let hasLeft = false
  await held.update((state) => {
    hasLeft = Bun.deepEquals(state, status)
    return hasLeft ? withRetiring(state, others) : undefined
  })
  // While the response was on its way, this node may have been given a role again.
  if (hasLeft && record && held.role === 'orphan') await held.giveUp(isUnique ? 'setAside' : 'remove')
  return hasLeft
}
