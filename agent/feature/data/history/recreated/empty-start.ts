/** Tells a person who installs an application again what its new PVCs lack. They are not blocked; see DESIGN.md. */

import type { ApiObject } from '../../../../../api/object/object.ts'
import { classChosenAnnotation } from '../../../../../api/object/site.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { persistentvolumeclaims, secrets } from '../../../../../api/schema/generated/resources.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { rangeBelow } from '../../../../../mesh/store/view/operations.ts'
import { bindCompletedAnnotation, boundByControllerAnnotation } from '../../../../control/object/volume-match.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { retentionMs } from '../../../../worker/volume/local-path/trash-policy.ts'
import type { HistorySources } from '../model/query-context.ts'
import { isUpgradeRecord, releaseOf } from '../model/reconcilers.ts'
import { keyOf, living, presentObject, volumeResource } from '../model/stored-object.ts'
import { folderNodeOf, lastDeletion, mayStillExist } from './former-data.ts'
import { isDroppedByUpgrade } from './helm-upgrade.ts'
import { claimDropped, earlierDataKept, rebindingAdvice } from './risks.ts'

/** A hint is not worth a longer delay of the request. */
const patienceMs = 2000
/** How many of a namespace's last writes to PVCs are searched for a deletion by Helm. */
const maxClaimWrites = 200

/** The deleted PVC of this name, if it had a volume. Undefined while any other PVC than this successor has the name. */
async function predecessorOf(
  { store, registry, decrypt }: HistorySources,
  namespace: string,
  name: string,
  successorUid?: string,
): Promise<ApiObject | undefined> {
  const key = keyOf('persistentvolumeclaims', namespace, name)
  if (living(presentObject(registry, key))?.metadata.uid !== successorUid) return undefined
  const deletion = await lastDeletion(store.past.decryptedBy(decrypt), key, store.revision + 1, successorUid)
  return deletion?.object.metadata.annotations?.[bindCompletedAnnotation] ? deletion.object : undefined
}

/** Where the data of a deleted PVC may be, and how to get it back. */
async function adviceFor(sources: HistorySources, former: ApiObject | undefined): Promise<string | undefined> {
  const { registry } = sources
  const volume = String(former?.spec?.volumeName)
  if (!former || !(await mayStillExist(sources, former, volume))) return undefined
  if (presentObject(registry, keyOf('persistentvolumes', '', volume))?.spec?.persistentVolumeReclaimPolicy === 'Retain')
    return `the retained PV ${volume}: to get it back, stop the workload, delete the new PVC, run ${rebindingAdvice(volume)}`
  const node = await folderNodeOf(sources, former)
  const { namespace, name } = former.metadata
  const undelete = `skein volumes undelete ${volume} --pvc ${namespace}/${name}${node ? ` --node ${node}` : ''}`
  return `the trash: to get it back, stop the workload, delete the new PVC, and run ${undelete}`
}

const inTime = <T>(work: Promise<T>): Promise<T | undefined> =>
  within(patienceMs, work, () => new Error('late')).catch(() => undefined)

export async function warnOfEarlierData(
  sources: HistorySources,
  { namespace, context }: AdmissionRequest,
  claims: string[],
): Promise<void> {
  const warn = async (name: string): Promise<void> => {
    const advice = await inTime(predecessorOf(sources, namespace, name).then((former) => adviceFor(sources, former)))
    if (advice) context.warn(`the PVC ${name} starts empty, but its earlier data may still be in ${advice}`)
  }
  await Promise.all(claims.map(warn))
}

/** The PVCs that were created again or dropped by Helm during the last trash period, and whose earlier data may still exist. */
export async function emptyStartRisks(sources: HistorySources): Promise<Warning[]> {
  const { registry } = sources
  const riskOf = async ({ metadata: { namespace = '', name = '', uid }, spec }: ApiObject): Promise<Warning[]> => {
    const former = await predecessorOf(sources, namespace, name, uid)
    const advice = former?.spec?.volumeName !== spec?.volumeName && (await inTime(adviceFor(sources, former)))
    return advice ? [earlierDataKept(namespace, name, advice)] : []
  }
  // A PVC that named its volume, or got one that was made for another PVC, did not start empty. After an undelete or a restore,
  // the advice would swap the returned data out again.
  const isRecent = ({ metadata, spec, status }: ApiObject): boolean =>
    status?.phase === 'Bound' &&
    (spec?.volumeName === `pvc-${metadata.uid}` || !String(spec?.volumeName).startsWith('pvc-')) &&
    metadata.annotations?.[boundByControllerAnnotation] !== undefined &&
    registry.clock.nowMs() - Date.parse(metadata.creationTimestamp!) < retentionMs
  const recreated = registry.view().list(persistentvolumeclaims).filter(isRecent).map(riskOf)
  const dropped = upgradedNamespaces(sources).map((namespace) => droppedClaimRisks(sources, namespace))
  return (await Promise.all([...recreated, ...dropped])).flat()
}

/** The namespaces in which Helm has upgraded or rolled back a release during the last trash period. */
function upgradedNamespaces({ registry }: HistorySources): string[] {
  const isRecent = ({ metadata }: ApiObject): boolean =>
    registry.clock.nowMs() - Date.parse(metadata.creationTimestamp!) < retentionMs
  const records = registry.view().list(secrets).filter(isUpgradeRecord).filter(isRecent)
  return [...new Set(records.map(({ metadata }) => metadata.namespace!))]
}

async function droppedClaimRisks(sources: HistorySources, namespace: string): Promise<Warning[]> {
  const { store, registry, decrypt } = sources
  const past = store.past.decryptedBy(decrypt)
  const ranges = [rangeBelow(keyOf('persistentvolumeclaims', namespace, ''))]
  const oldest = (await past.before(store.revision + 1, maxClaimWrites, ranges)).at(-1)
  const keys = oldest ? await past.changedKeys(ranges, oldest.revision - 1, store.revision, maxClaimWrites) : []
  const riskOf = async (key: string): Promise<Warning[]> => {
    const deletion = await lastDeletion(past, key, store.revision + 1)
    if (!deletion?.object.spec?.volumeName || !(await isDroppedByUpgrade(past, deletion))) return []
    const { object, place } = deletion
    const volume = String(object.spec!.volumeName)
    if (!(await inTime(mayStillExist(sources, object, volume)))) return []
    const node = await folderNodeOf(sources, object)
    return [claimDropped(namespace, object.metadata.name!, releaseOf(object)!, volume, place.revision, node)]
  }
  return (await Promise.all(keys.filter((key) => !living(presentObject(registry, key))).map(riskOf))).flat()
}

/** A converted PVC's manifest still names local-path. That is no choice of a folder, so health must report the new PVC. */
export async function unmarkConverted(
  sources: HistorySources,
  { namespace, object, context }: AdmissionRequest,
): Promise<void> {
  const { metadata } = object!
  const former = await predecessorOf(sources, namespace, metadata.name ?? '')
  if (former?.spec?.storageClassName !== 'local-path') return
  const key = keyOf(volumeResource, '', String(former.spec.volumeName))
  const [wasReplicated] = await sources.store.past.before(sources.store.revision + 1, 1, [{ from: key, to: key }])
  if (!wasReplicated) return
  delete metadata.annotations![classChosenAnnotation]
  context.warn(
    `the earlier PVC ${metadata.name} was replicated, and this one is not: run skein volumes convert ${namespace}/${metadata.name}`,
  )
}
