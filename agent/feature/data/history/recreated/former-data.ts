/** Finds the data that a new PVC would hide, from the history of its name. */

import type { ApiObject } from '../../../../../api/object/object.ts'
import { parseMessage } from '../../../../../api/object/trailers.ts'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { OperationPosition } from '../../../../../mesh/store/view/rows.ts'
import { bindCompletedAnnotation, isLocalPath } from '../../../../control/object/volume-match.ts'
import { type HelmChart, helmCharts } from '../../../applications/helm/index.ts'
import { lastNodeOf } from '../model/folder-node.ts'
import { isReversal } from '../model/origins.ts'
import type { HistorySources } from '../model/query-context.ts'
import { awaitedUndo, declarationOf, isReconciled, releaseOf } from '../model/reconcilers.ts'
import { keyOf, living, parsedObject, presentObject, volumeResource } from '../model/stored-object.ts'
import { mayBeFolder } from '../reversal/trashed-volumes.ts'
import { isDroppedByUpgrade, pendingUpgrade } from './helm-upgrade.ts'

/** How many writes to a Terminating object are searched for the one that deleted it. */
const maxTerminatingWrites = 200

interface Deletion {
  place: OperationPosition
  /** Just before its deletion. */
  object: ApiObject
}

export interface FormerData {
  volume: string
  /** The revision to undo. */
  revision: Revision
  storageClassName?: string
  folderNode?: string
}

/**
 * The volume of the deleted PVC of this name, and the revision to undo. Undefined if the new PVC may start empty.
 *
 * @param reconciled those of the PVC, its StatefulSet and its namespace that have a reconciler's or Helm's mark. Undefined if a person
 * creates the PVC.
 */
export async function findFormerData(
  sources: HistorySources,
  request: AdmissionRequest,
  reconciled: readonly ApiObject[] | undefined,
): Promise<FormerData | undefined> {
  const { store, registry } = sources
  const key = keyOf('persistentvolumeclaims', request.namespace, request.object!.metadata.name ?? '')
  if (presentObject(registry, key)) return undefined
  const past = store.past.decryptedBy(sources.decrypt)
  const deletion = await lastDeletion(past, key, store.revision + 1)
  const volume = deletion?.object.spec?.volumeName as string | undefined
  if (!deletion || !volume) return undefined
  const storageClassName = deletion.object.spec!.storageClassName as string | undefined
  // A PVC that was itself still waiting passes on what it waited for.
  const awaited = awaitedUndo(deletion.object)
  if (awaited === undefined && !deletion.object.metadata.annotations?.[bindCompletedAnnotation]) return undefined
  const isUpgrade = await pendingUpgrade(past, request.object!, request.namespace, store.revision + 1)
  if (isUpgrade && (await isDroppedByUpgrade(past, deletion))) return dataOf(sources, deletion)
  if (reconciled === undefined) return undefined
  const hasChart = reconciled.some((one) => chartsOf(request, one).length > 0)
  const revision =
    (await indirectDeletion(past, deletion, request)) ?? (hasChart ? await manualUninstall(past, deletion) : undefined)
  if (revision === undefined) {
    const isWanted = await isRetainedSince(sources, past, deletion, volume)
    const exists = isWanted && (await mayStillExist(sources, deletion.object, volume))
    return exists ? { volume, revision: deletion.place.revision, storageClassName } : undefined
  }
  const declarations = reconciled.flatMap((one) => (isReconciled(one) ? [declarationOf(one)] : chartsOf(request, one)))
  const areNew = await Promise.all(declarations.map((one) => one && isAppliedAgain(sources, past, one, revision)))
  if (areNew.every(Boolean) || !(await mayStillExist(sources, deletion.object, volume))) return undefined
  const folderNode = await folderNodeOf(sources, deletion.object)
  return { volume, revision: awaited ?? revision, storageClassName, folderNode }
}

/** The data of a deleted PVC that is created again from its own export, which names the volume and claims to be bound. */
export async function findExportedData(
  sources: HistorySources,
  { namespace, object }: AdmissionRequest,
): Promise<FormerData | undefined> {
  const { store, registry, decrypt } = sources
  const key = keyOf('persistentvolumeclaims', namespace, object!.metadata.name ?? '')
  if (presentObject(registry, key)) return undefined
  const deletion = await lastDeletion(store.past.decryptedBy(decrypt), key, store.revision + 1)
  if (!deletion || deletion.object.spec?.volumeName !== object!.spec?.volumeName) return undefined
  return dataOf(sources, deletion)
}

async function dataOf(sources: HistorySources, { place, object }: Deletion): Promise<FormerData | undefined> {
  const { volumeName: volume, storageClassName } = object.spec as { volumeName: string; storageClassName?: string }
  if (!(await mayStillExist(sources, object, volume))) return undefined
  const revision = awaitedUndo(object) ?? place.revision
  return { volume, revision, storageClassName, folderNode: await folderNodeOf(sources, object) }
}

/** The node that last had the volume of a deleted PVC. Undefined unless that volume is a folder. */
export async function folderNodeOf(
  { store, registry, decrypt }: HistorySources,
  claim: ApiObject,
): Promise<string | undefined> {
  const isReplicated = presentObject(registry, keyOf(volumeResource, '', String(claim.spec?.volumeName)))
  if (isReplicated || !mayBeFolder(claim)) return undefined
  return lastNodeOf(store.past.decryptedBy(decrypt), store.revision, claim)
}

/** The keys of the HelmCharts that install the object's release. A chart's objects have no mark of their HelmChart. */
function chartsOf({ view, namespace }: AdmissionRequest, object: ApiObject): string[] {
  return (view.list(helmCharts) as unknown as HelmChart[])
    .filter(
      ({ metadata, spec }) =>
        metadata.name === releaseOf(object) && (spec?.targetNamespace || metadata.namespace) === namespace,
    )
    .map(({ metadata }) => keyOf(`${helmCharts.resource}.${helmCharts.group}`, metadata.namespace!, metadata.name!))
}

async function objectAt(past: TransactionHistory, key: string, revision: Revision): Promise<ApiObject | undefined> {
  return parsedObject((await past.valuesAt([key], revision))[0]?.value)
}

/** For an object that is absent or Terminating just before this revision, or that is its successor with this UID. */
export async function lastDeletion(
  past: TransactionHistory,
  key: string,
  before: Revision,
  successorUid?: string,
): Promise<Deletion | undefined> {
  for (const place of await past.before(before, maxTerminatingWrites, [{ from: key, to: key }])) {
    const object = living(await objectAt(past, key, place.revision - 1))
    if (object && object.metadata.uid !== successorUid) return { place, object }
  }
  return undefined
}

/** The revision at which the PVC's namespace was deleted, or its reconciler pruned it. Undefined if somebody chose the PVC. */
export async function indirectDeletion(
  past: TransactionHistory,
  { place }: Deletion,
  { namespace, object, context }: AdmissionRequest,
): Promise<Revision | undefined> {
  const namespaceKey = keyOf('namespaces', '', namespace)
  if ((await objectAt(past, namespaceKey, place.revision - 1))?.metadata.deletionTimestamp)
    return (await lastDeletion(past, namespaceKey, place.revision))?.place.revision
  // An operator may copy its owner's labels, and replaces a PVC on purpose.
  const isDeclared = isReconciled(object) && !object!.metadata.ownerReferences?.length
  return isDeclared && (await past.read(place))?.author.user === context.user.name ? place.revision : undefined
}

/** The revision at which a person's `helm uninstall` or rollback deleted the PVC, without naming it. */
async function manualUninstall(past: TransactionHistory, { place }: Deletion): Promise<Revision | undefined> {
  const operation = await past.read(place)
  if (!operation || operation.author.user.startsWith('system:serviceaccount:')) return undefined
  return parseMessage(operation.message).tool?.toLowerCase() === 'helm' ? place.revision : undefined
}

/** Whether somebody has regretted the deletion: an undo of a Terminating PVC can only give its volume the policy Retain. */
async function isRetainedSince(
  { registry }: HistorySources,
  past: TransactionHistory,
  { place, object }: Deletion,
  volume: string,
): Promise<boolean> {
  const key = keyOf('persistentvolumes', '', volume)
  const policyOf = (one?: ApiObject) => one?.spec?.persistentVolumeReclaimPolicy
  if (awaitedUndo(object) !== undefined || policyOf(presentObject(registry, key)) !== 'Retain') return false
  return policyOf(await objectAt(past, key, place.revision)) === 'Delete'
}

/** Whether a person or a script has applied this SiteStack, Kustomization or HelmRelease anew since the deletion. */
async function isAppliedAgain(
  { registry, store }: HistorySources,
  past: TransactionHistory,
  key: string,
  deletion: Revision,
): Promise<boolean> {
  const now = presentObject(registry, key)
  if (!now || isReconciled(now)) return false
  const then = await objectAt(past, key, deletion - 1)
  // A Terminating one has pruned the data, which its deletion may not have meant.
  if (then?.metadata.uid === now.metadata.uid || then?.metadata.deletionTimestamp) return false
  // A binary search for its creation, because any number of status writes can follow that.
  let [absent, present] = [deletion - 1, store.revision]
  while (present - absent > 1) {
    const middle = Math.floor((absent + present) / 2)
    if ((await objectAt(past, key, middle))?.metadata.uid === now.metadata.uid) present = middle
    else absent = middle
  }
  const place = await past.at(present)
  const creation = place && (await past.read(place))
  return creation !== undefined && !isReversal(creation)
}

export async function mayStillExist(
  { registry, clusterVolumes, store, decrypt }: HistorySources,
  claim: ApiObject,
  name: string,
): Promise<boolean> {
  const { namespace, name: claimName } = claim.metadata
  const isOwn = (owner?: { namespace?: string; name?: string }): boolean =>
    owner?.namespace === namespace && owner?.name === claimName
  const replicated = presentObject(registry, keyOf(volumeResource, '', name)) as ReplicatedVolume | undefined
  if (replicated) return !replicated.status.purged && isOwn(replicated.spec.claim)
  const volume = presentObject(registry, keyOf('persistentvolumes', '', name)) as PersistentVolume | undefined
  if (volume) {
    const { claimRef, persistentVolumeReclaimPolicy } = volume.spec ?? {}
    // Without the UID, the PV binds to the new PVC anyway.
    const isReleased = isOwn(claimRef) && Boolean(claimRef?.uid)
    return isReleased && (isLocalPath(volume) || persistentVolumeReclaimPolicy === 'Retain')
  }
  if (!clusterVolumes || !mayBeFolder(claim)) return false
  const node = await lastNodeOf(store.past.decryptedBy(decrypt), store.revision, claim)
  const first = await clusterVolumes.list(node ? [node] : undefined)
  const isIn = ({ trash }: typeof first): boolean => trash.some((one) => one.volume === name && isOwn(one.owner))
  if (isIn(first) || first.unanswered.length > 0) return true
  // The volume may have moved since it was provisioned.
  return node !== undefined && isIn(await clusterVolumes.list())
}
