/** What an undo returns to a namespace that a stack or GitOps tool has installed again. See ../recreated/DESIGN.md. */

import { isEqualJson } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { awaitedUndo, awaitsUndoAnnotation, isReconciled } from '../model/reconcilers.ts'
import { keyOf, living, nameOf } from '../model/stored-object.ts'
import { claims, volumes } from './data/cluster-state.ts'
import { annotation, without } from './plan/content.ts'
import type { Plan } from './plan/plan.ts'
import { poolAddressesOf, reviveClaim, withFormerAddresses } from './recreation.ts'
import { lookInTrash } from './trashed-volumes.ts'

/** Whether the PVC `now` waits for the volume that the PVC `before` had. */
export function isWaitingFor(before: ApiObject, now: ApiObject): boolean {
  const isAnother = before.metadata.uid !== now.metadata.uid
  return isAnother && awaitedUndo(now) !== undefined && before.spec?.volumeName === now.spec?.volumeName
}

/** Whether `now` is a reconciler's replacement of `before`. A namespace without its label shows that by a PVC that waits. */
export function isReinstalled(plan: Plan, before: ApiObject, now: ApiObject): boolean {
  if (isReconciled(before) && isReconciled(now)) return true
  const isNewNamespace = now.kind === 'Namespace' && before.metadata.uid !== now.metadata.uid
  return isNewNamespace && presentIn(plan, claims, now.metadata.name!).some(({ object }) => awaitedUndo(object))
}

/** Plans to give a waiting PVC its volume. */
export async function returnVolume(plan: Plan, key: string, before: ApiObject, now: ApiObject): Promise<void> {
  const volume = String(before.spec!.volumeName)
  const lookup = await lookInTrash(plan, before)
  if (lookup) plan.trashed.set(key, lookup)
  if (lookup || living(plan.present(keyOf(volumes, '', volume)))) reviveClaim(plan, { key, name: nameOf(key)! }, before)
  else plan.unfinished.set(key, `its volume ${volume} is gone: delete the PVC to get an empty one, or restore a backup`)
  if (!plan.unfinished.has(key)) plan.add({ key, now, wanted: without(now, [annotation(awaitsUndoAnnotation)]) })
}

/** The returning data needs its earlier passwords, and its clients know the earlier addresses. */
export async function returnCompanions(plan: Plan, namespace: string, revision: Revision): Promise<void> {
  const returnsData = plan.steps.values().some(({ name }) => name.resource === claims && name.namespace === namespace)
  if (!returnsData) return
  const keys = ['secrets', 'services'].flatMap((resource) => presentIn(plan, resource, namespace).map(({ key }) => key))
  for await (const [key, before] of plan.objectsAt(await plan.readable(keys, revision), revision)) {
    const now = living(plan.present(key))
    if (!now || !before || before === 'unknown' || plan.steps.has(key)) continue
    if (nameOf(key)!.resource === 'secrets') returnSecret(plan, key, before, now)
    else if (poolAddressesOf(before) && poolAddressesOf(before) !== poolAddressesOf(now)) {
      plan.add({ key, now, wanted: withFormerAddresses(now, before) })
      plan.note(key, `gets ${poolAddressesOf(before)} back, unless another namespace has taken it`)
    }
  }
}

/** Only a chart's Secrets: a new installation generates other passwords, whereas a copied Secret follows its original. */
function returnSecret(plan: Plan, key: string, before: ApiObject, now: ApiObject): void {
  const isOfChart = now.metadata.annotations?.['meta.helm.sh/release-name'] !== undefined
  if (!isOfChart || now.type !== 'Opaque' || isEqualJson(before.data ?? {}, now.data ?? {})) return
  if (now.immutable) {
    plan.note(key, 'is immutable, and keeps its new values: the returning data may need the earlier ones')
    return
  }
  plan.add({ key, now, wanted: { ...now, data: { ...(now.data as object), ...(before.data as object) } } })
  plan.note(key, 'gets its earlier values back: restart the running pods that use it')
}

/** Helm would take an earlier installation's record with a higher number for the current one. */
export function isSupersededRelease(plan: Plan, { type, metadata: { namespace = '', labels } }: ApiObject): boolean {
  const present = living(plan.present(keyOf('namespaces', '', namespace)))
  if (type !== 'helm.sh/release.v1' || !present) return false
  const isSameRelease = ({ object }: { object: ApiObject }): boolean =>
    object.type === type && object.metadata.labels?.name === labels?.name
  return (
    'skein.local/site-stack' in (present.metadata.labels ?? {}) ||
    presentIn(plan, 'secrets', namespace).some(isSameRelease)
  )
}

function presentIn(plan: Plan, resource: string, namespace: string): { key: string; object: ApiObject }[] {
  return plan.inquiry.registry.cache.of(keyOf(resource, '', '')).list(namespace)
}
