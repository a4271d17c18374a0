/** The health warnings about PVCs that wait for their earlier data, and about data that a deleted PVC or a renamed StatefulSet has left behind. */

import type { ApiObject } from '../../../../../api/object/object.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  statefulsets,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import type { StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { podsOfGoneClaim } from '../../../../control/object/unclaimed-use.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { awaitedOrphan } from '../../volumes/light-index.ts'
import type { HistorySources } from '../model/query-context.ts'
import { awaitedUndo, isReconciled, releaseOf } from '../model/reconcilers.ts'
import { keyOf } from '../model/stored-object.ts'
import { rebindingAdvice } from './risks.ts'
import { claimAwaitsOrphan, claimAwaitsUndo, claimGoneInUse, dataLeftBehind } from './warnings.ts'

const maxOverlapMs = 3_600_000

export async function earlierDataWarnings(sources: HistorySources): Promise<Warning[]> {
  const view = sources.registry.view()
  const waiting = view.list(persistentvolumeclaims).flatMap((claim) => waitingWarning(view, claim) ?? [])
  const sets = view.list(statefulsets) as unknown as StatefulSet[]
  const left = sets.flatMap((set) => unusedClaims(view, set).map((unused) => renameWarning(sources, set, unused)))
  // Several StatefulSets may look like the successor.
  const byClaim = new Map((await Promise.all(left)).flatMap((one) => (one ? [[one.subject, one] as const] : [])))
  const volumes = view.list(persistentvolumes) as PersistentVolume[]
  const inUse = await Promise.all(volumes.map((volume) => goneClaimWarnings(sources, view, volume)))
  return [...waiting, ...inUse.flat(), ...byClaim.values()]
}

async function goneClaimWarnings(
  { store, decrypt }: HistorySources,
  view: ClusterView,
  { metadata, spec, status }: PersistentVolume,
): Promise<Warning[]> {
  const { namespace = '', name = '', uid } = spec?.claimRef ?? {}
  const present = view.get(persistentvolumeclaims, namespace, name)?.object as PersistentVolumeClaim | undefined
  if (status?.phase !== 'Bound' || !uid || present?.metadata?.uid === uid) return []
  const [pod] = podsOfGoneClaim(spec!.claimRef!, present, view.list(pods, namespace) as Pod[])
  if (!pod) return []
  const { lastDeletion } = await import('./former-data.ts')
  const key = keyOf('persistentvolumeclaims', namespace, name)
  const deletion = await lastDeletion(store.past.decryptedBy(decrypt), key, store.revision + 1, present?.metadata?.uid)
  const recovery = deletion ? `skein undo ${deletion.place.revision}` : rebindingAdvice(metadata!.name!)
  return [claimGoneInUse(namespace, name, nameOf(pod), recovery)]
}

function waitingWarning(view: ClusterView, claim: ApiObject): Warning | undefined {
  const [revision, orphan] = [awaitedUndo(claim), awaitedOrphan(claim)]
  if (revision !== undefined) return claimAwaitsUndo(namespaceOf(claim), nameOf(claim), revision)
  if (!orphan) return undefined
  const className = String(claim.spec?.storageClassName)
  const isReplicated = view.get(storageclasses, '', className)?.object.provisioner === volumeDriver
  return claimAwaitsOrphan(namespaceOf(claim), nameOf(claim), orphan, isReplicated ? className : undefined)
}

interface Unused {
  claim: ApiObject
  /** The name of the StatefulSet that it is named after, which no longer exists. */
  former: string
}

/** The unused PVCs that differ from this StatefulSet's first PVCs only in the StatefulSet's name, and are no newer. */
function unusedClaims(view: ClusterView, set: StatefulSet): Unused[] {
  const namespace = namespaceOf(set)
  const suffix = `-${set.spec?.ordinals?.start ?? 0}`
  const isUsed = (claim: string) =>
    (view.list(pods, namespace) as Pod[]).some((pod) => claimNamesOf(pod).includes(claim))
  return (set.spec?.volumeClaimTemplates ?? []).flatMap((template) => {
    const prefix = `${nameOf(template)}-`
    const own = view.get(persistentvolumeclaims, namespace, prefix + nameOf(set) + suffix)?.object
    return (own ? view.list(persistentvolumeclaims, namespace) : []).flatMap((claim) => {
      const name = nameOf(claim)
      if (!name.startsWith(prefix) || !name.endsWith(suffix) || claim.status?.phase !== 'Bound') return []
      if (isDeleting(claim) || claim.metadata.creationTimestamp! > own!.metadata.creationTimestamp!) return []
      const former = name.slice(prefix.length, -suffix.length)
      return view.get(statefulsets, namespace, former) || isUsed(name) ? [] : { claim, former }
    })
  })
}

/** Of the first container, and without its tag and digest, which a rename may change too. */
function imageOf({ spec }: StatefulSet): string {
  const [name = ''] = (spec?.template.spec?.containers[0]?.image ?? '').split('@')
  const tagAt = name.indexOf(':', name.lastIndexOf('/'))
  return tagAt < 0 ? name : name.slice(0, tagAt)
}

/** The image tells a rename from another application in the same namespace. */
async function renameWarning(
  { store, decrypt }: HistorySources,
  set: StatefulSet,
  { claim, former }: Unused,
): Promise<Warning | undefined> {
  const namespace = namespaceOf(set)
  const { lastDeletion } = await import('./former-data.ts')
  const key = keyOf('statefulsets.apps', namespace, former)
  const deletion = await lastDeletion(store.past.decryptedBy(decrypt), key, store.revision + 1)
  if (!deletion || imageOf(deletion.object as unknown as StatefulSet) !== imageOf(set)) return undefined
  // Two instances that ran side by side for a while are no rename.
  if (deletion.place.timeMs - Date.parse(set.metadata!.creationTimestamp!) > maxOverlapMs) return undefined
  const isDeclared = isReconciled(set) || releaseOf(set) !== undefined
  const revert = isDeclared ? 'a rollback of its chart or repository' : `skein undo ${deletion.place.revision}`
  return dataLeftBehind(namespace, nameOf(claim), former, nameOf(set), revert)
}
