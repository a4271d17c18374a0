/** Tells a person who installs an application again what its new PVCs lack. They are not blocked; see DESIGN.md. */

import type { ApiObject } from '../../../../../api/object/object.ts'
import { classChosenAnnotation } from '../../../../../api/object/site.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { persistentvolumeclaims } from '../../../../../api/schema/generated/resources.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { bindCompletedAnnotation, boundByControllerAnnotation } from '../../../../control/object/volume-match.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { retentionMs } from '../../../../worker/volume/local-path/trash-policy.ts'
import type { HistorySources } from '../model/query-context.ts'
import { keyOf, living, presentObject, volumeResource } from '../model/stored-object.ts'
import { folderNodeOf, lastDeletion, mayStillExist } from './former-data.ts'
import { earlierDataKept } from './risks.ts'

/** A hint is not worth a longer delay of the request. */
const patienceMs = 2000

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
    return `the retained PV ${volume}`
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

/** The PVCs that were created again during the last trash period, and whose earlier data may still exist. */
export async function emptyStartRisks(sources: HistorySources): Promise<Warning[]> {
  const { registry } = sources
  const riskOf = async ({ metadata: { namespace = '', name = '', uid }, spec }: ApiObject): Promise<Warning[]> => {
    const former = await predecessorOf(sources, namespace, name, uid)
    const advice = former?.spec?.volumeName !== spec?.volumeName && (await inTime(adviceFor(sources, former)))
    return advice ? [earlierDataKept(namespace, name, advice)] : []
  }
  // A PVC that named its volume did not start empty. After an undelete, the advice would swap the returned data out again.
  const isRecent = ({ metadata, status }: ApiObject): boolean =>
    status?.phase === 'Bound' &&
    metadata.annotations?.[boundByControllerAnnotation] !== undefined &&
    registry.clock.nowMs() - Date.parse(metadata.creationTimestamp!) < retentionMs
  return (await Promise.all(registry.view().list(persistentvolumeclaims).filter(isRecent).map(riskOf))).flat()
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
  context.warn(`the earlier PVC ${metadata.name} was replicated, and this one is not: run skein protect ${namespace}`)
}
