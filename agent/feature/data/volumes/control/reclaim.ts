/** Follows a Volume's PersistentVolume: to another PVC, into the trash, and out of it. */

import { timestamp } from '../../../../../api/object/time.ts'
import { type ReplicatedVolume, replicatedVolumes, trashAgeSeconds } from '../../../../../api/object/volume-kind.ts'
import { namespaces, persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../../../mesh/clock/backoff.ts'
import { neverBound } from '../../../../control/controller/volume/binding.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { hasFinalizer, isDeleting, keyFor, nameOf, withoutFinalizer } from '../../../../control/object/meta.ts'
import { classOf, isBoundTo } from '../../../../control/object/volume-match.ts'
import { isScratch, withoutStaleMark } from '../../../../worker/volume/local-path/scratch.ts'
import { namedNodes } from '../decision/inventory.ts'
import { reclaimFinalizer, referenceTo } from './objects.ts'
import { purgeObstacle, trashLeftMs } from './trash.ts'
import { type VolumeView, writeState } from './volume-view.ts'

const hourMs = 3_600_000
/** Each step is a write that reaches every site. */
const trashStepMs = 4 * hourMs

export async function reclaim(view: VolumeView, volume: ReplicatedVolume, writer: Writer): Promise<number | undefined> {
  const { status } = volume
  const persistent = view.persistentVolumeOf(volume)
  const nowMs = view.context.clock.nowMs()
  if (persistent || status.purged || !status.trashedAt) view.trashSteps.delete(nameOf(volume))
  if (persistent) {
    const phase = persistent.status?.phase
    if (phase === 'Released' || (phase !== 'Bound' && isDeleting(persistent)))
      await release(view, volume, persistent, writer)
    else if (!status.purged) await followClaim(view, volume, persistent, writer)
    return undefined
  }
  // The holders delete the data meanwhile. Only the record of the loss waits for its acknowledgement.
  if (status.purged) return status.lostWrites?.length ? undefined : deleteWhenEmpty(view, volume, writer)
  if (status.trashedAt) {
    if (trashLeftMs(status) > 0) return countTrashAge(view, volume, writer)
    if (purgeObstacle(volume, view.volumes.list())) return hourMs
    await writeState(writer, volume, { ...status, purged: true })
    writer.event(volume, 'Normal', 'Purged', 'The trash period is over, so the data is deleted')
  } else if (status.provisioning) {
    const { source } = volume.spec
    const owner = (source?.kind === 'btrfs' && view.volumes.get(source.volume)) || volume
    const claim = view.claimOf(owner)
    const isAbandoned = !claim || (claim.spec?.volumeName || nameOf(owner)) !== nameOf(owner)
    if (isAbandoned)
      await writeState(writer, volume, { ...status, trashedAt: timestamp(nowMs), purged: !status.populated })
  }
  // Any other Volume without a PersistentVolume was retained, and stays until an administrator decides.
  return undefined
}

/** Adds the time for which this leader has seen the volume in the trash. A change of the leader loses less than one step. */
async function countTrashAge(view: VolumeView, volume: ReplicatedVolume, writer: Writer): Promise<number> {
  const { status } = volume
  const nowMs = view.context.clock.monotonicMs()
  const [trashedAt, seconds] = [status.trashedAt!, trashAgeSeconds(status)]
  let step = view.trashSteps.get(nameOf(volume))
  if (step?.trashedAt !== trashedAt || step.seconds !== seconds) step = { trashedAt, seconds, sinceMs: nowMs }
  view.trashSteps.set(nameOf(volume), step)
  const leftMs = step.sinceMs + trashStepMs - nowMs
  if (leftMs > 0) return leftMs
  await writeState(writer, volume, { ...status, trashAge: { trashedAt, seconds: seconds + trashStepMs / 1000 } })
  return trashStepMs
}

async function followClaim(
  view: VolumeView,
  volume: ReplicatedVolume,
  persistent: PersistentVolume,
  writer: Writer,
): Promise<void> {
  const { informers } = view.context
  const { claimRef: { namespace = '', name = '' } = {}, accessModes, mountOptions } = persistent.spec ?? {}
  const claim = informers.of(persistentvolumeclaims).get(keyFor(namespace, name))
  if (!claim || !isBoundTo(persistent, claim) || persistent.status?.phase !== 'Bound') return
  const kept = withoutStaleMark(persistent, claim)
  if (kept) await writer.update(persistentvolumes, kept)
  const { trashedAt: _trashedAt, provisioning: _provisioning, ...status } = volume.status
  const namespaceUid = informers.of(namespaces).get(namespace)?.metadata?.uid
  const origin = { namespaceUid, storageClassName: classOf(persistent), accessModes, mountOptions }
  const wanted = { ...volume, spec: { ...volume.spec, claim: referenceTo(claim), origin }, status }
  if (!isEquivalent(wanted, volume)) await writer.update(replicatedVolumes, wanted)
}

async function release(
  view: VolumeView,
  volume: ReplicatedVolume,
  persistent: PersistentVolume,
  writer: Writer,
): Promise<void> {
  const { status } = volume
  // A PersistentVolume that was created again from a saved file does not speak for the data.
  const isStale = persistent.status?.reason === neverBound && !status.provisioning
  const deletes = persistent.spec?.persistentVolumeReclaimPolicy === 'Delete' && !isStale
  if (deletes && !status.trashedAt) {
    const trashed = { ...status, trashedAt: timestamp(view.context.clock.nowMs()) }
    const skipsTrash = isScratch(persistent) && !purgeObstacle(volume, view.volumes.list())
    await writeState(writer, volume, skipsTrash ? { ...trashed, purged: true } : trashed)
    const message = 'The data stays in the trash for 7 days: see skein volumes undelete'
    if (!skipsTrash) writer.event(volume, 'Normal', 'Trashed', message)
  }
  if (isDeleting(persistent)) {
    if (hasFinalizer(persistent, reclaimFinalizer))
      await writer.update(persistentvolumes, withoutFinalizer(persistent, reclaimFinalizer))
  } else if (deletes) {
    // An undo may be binding it again.
    await writer.delete(persistentvolumes, persistent, {
      preconditions: { resourceVersion: persistent.metadata?.resourceVersion },
    })
  }
}

/** The object stays until every holder has deleted its image, which would otherwise become an orphan. */
async function deleteWhenEmpty(
  view: VolumeView,
  volume: ReplicatedVolume,
  writer: Writer,
): Promise<number | undefined> {
  const nodes = view.nodes()
  const holders = namedNodes(volume.status).flatMap((name) => nodes.get(name) ?? [])
  if (holders.some(({ health }) => health !== 'ready')) return undefined
  const answers = await Promise.allSettled(holders.map(async ({ name }) => view.holders.ask(name, nameOf(volume))))
  if (answers.every((answer) => answer.status === 'fulfilled' && answer.value.every(({ missing }) => missing))) {
    await writer.delete(replicatedVolumes, volume)
    view.purgeDelays.delete(nameOf(volume))
    return undefined
  }
  const delayMs = nextBackoffMs({ firstMs: 500, maxMs: hourMs }, view.purgeDelays.get(nameOf(volume)))
  view.purgeDelays.set(nameOf(volume), delayMs)
  return delayMs
}
