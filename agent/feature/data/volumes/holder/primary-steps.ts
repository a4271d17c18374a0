/** The steps of the node that a Volume names as its primary. Each can be repeated after a crash at any point. */

import { modeOf, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { cancelHandover, markFlushed } from '../decision/handover.ts'
import type { HeldState } from './held-state.ts'
import { missingData } from './image-steps.ts'
import { checkStart } from './start-check.ts'

/** Mounts the image and makes sure that it has `data`. Needs no quorum. Returns the epoch in which `data` may be used. */
export async function lead(held: HeldState): Promise<number | undefined> {
  const { image, layer } = held
  const { epoch, populated } = held.volume.status
  if (held.role !== 'primary') return undefined
  const isMirror = layer && modeOf(held.volume) === 'mirrored'
  if (isMirror) await checkStart(held)
  await layer?.lead()
  // A seal ends with the role, so a handover that has just been completed must not lead to a mount.
  if (held.role !== 'primary' || (isMirror && held.seal)) return undefined
  const device = await layer?.attach()
  // A mirror got its filesystem from the other node.
  if (layer && populated) await image.note({ isFormatted: true })
  await image.mount(device).catch((error) => {
    // The volume is as unavailable as without an image, and has the same remedies.
    held.isMissing = populated === true
    throw error
  })
  if (!isMirror) await checkStart(held)
  const snapshot = populated && !image.hasData() ? await newestSnapshot(held) : undefined
  if (image.record.primaryEpoch !== epoch) await image.note({ epoch, primaryEpoch: epoch, sealedAt: undefined })
  if (!image.hasData()) {
    await (snapshot ? image.createData(snapshot) : populate(held))
    held.appliedBytes = undefined
  }
  held.isMissing = false
  return epoch
}

async function newestSnapshot(held: HeldState): Promise<string> {
  for (const hooks of held.hooks ?? []) {
    const name = await hooks.promoteFrom?.()
    if (name) return name
  }
  throw missingData(held)
}

async function populate(held: HeldState): Promise<void> {
  const { spec, status } = held.volume
  if (status.trashedAt || status.purged) throw new Error('the volume was deleted before it had any content')
  if (!spec.source) return held.image.createData()
  held.populating = new AbortController()
  for (const hooks of held.hooks ?? []) if (!held.image.hasData()) await hooks.populate?.(held.populating.signal)
  if (!held.image.hasData()) throw new Error(`this node cannot fill a volume from a source of kind ${spec.source.kind}`)
}

/** Stores that the volume has its content, and its size. */
export async function announce(held: HeldState): Promise<void> {
  const { status } = held.volume
  const capacityBytes = held.appliedBytes
  if (!held.isPrimary || !capacityBytes || (status.populated && status.capacityBytes === capacityBytes)) return
  await held.update((state) =>
    state.epoch === status.epoch ? { ...state, populated: true, capacityBytes } : undefined,
  )
}

/** Stops writes for a handover, once the last pod is gone. New mounts are refused from the moment that it is known. */
export async function seal(held: HeldState): Promise<void> {
  const { status, metadata } = held.volume
  if (status.handover && held.isPrimary && !held.seal && !held.parts.users.isUsed(held.name)) {
    // The resourceVersion stays the same while a cut-off site's log changes the state.
    const suffix = siteOwnerOf(held.volume) ? `.${status.epoch}` : ''
    await held.image.note({ sealedAt: metadata!.resourceVersion! + suffix })
  }
  if (!held.seal || !held.layer || modeOf(held.volume) === 'copied') return
  await held.unmount()
}

export async function finishHandover(held: HeldState): Promise<void> {
  const { epoch, handover } = held.volume.status
  if (handover?.shutdownOf && held.role === 'primary' && !held.parts.isShuttingDown?.()) {
    await held.update((state) => (state.epoch === epoch ? cancelHandover(state) : undefined))
    return
  }
  if (!held.seal || handover?.flushed) return
  if (!handover) return endForgottenHandover(held, epoch)
  const flushed = held.hooks?.find((hooks) => hooks.isFlushed?.(handover.to))
  if (!flushed) return
  flushed.handingOver?.()
  await held.update((state) => markFlushed(state, { epoch, to: handover.to }))
}

/** A restored cluster does not know of the handover. It is cancelled if no other holder has taken over. */
async function endForgottenHandover(held: HeldState, epoch: number): Promise<void> {
  const reports = await held.askOthers()
  const unsure = held.otherHolders.find((node) => !reports.some((one) => one.node === node && one.epoch <= epoch))
  if (unsure)
    throw new Error(`node ${unsure} may have taken the volume over: start that node, or remove it from the cluster`)
  await held.update((state) => (state.epoch === epoch && !state.handover ? { ...state, epoch: epoch + 1 } : undefined))
}
