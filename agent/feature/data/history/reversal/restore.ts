import { ApiError } from '../../../../../api/object/api-error.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { changedObjects } from '../diff/differences.ts'
import type { QueryContext } from '../model/query-context.ts'
import { assertKnown, rangesOf } from '../model/scope.ts'
import { controllerOf, isDerived, keyOf, keyOfOwner, living, nameOf } from '../model/stored-object.ts'
import { revisionAt } from '../query/operation.ts'
import type { Moment, Scope } from '../shared/kinds.ts'
import { claims } from './data/cluster-state.ts'
import { reportReplacedClaim } from './former-volume.ts'
import type { Path } from './plan/content.ts'
import { Plan } from './plan/plan.ts'
import { bindingAnnotations, createDependents, jobSelection, serviceAddresses } from './recreation.ts'
import { isDefaultAccount } from './removal.ts'

/**
 * Fields that the cluster assigned keep their current values: the object may have been recreated, or got them later.
 */
const givenToAll: Path[] = [
  ['metadata', 'finalizers'],
  ['metadata', 'ownerReferences'],
]
const given: Record<string, Path[] | undefined> = {
  services: serviceAddresses,
  persistentvolumeclaims: [['spec'], ...bindingAnnotations],
  persistentvolumes: [['spec', 'claimRef'], ['spec', 'capacity'], ...bindingAnnotations],
  pods: [
    ['spec', 'nodeName'],
    ['spec', 'ephemeralContainers'],
  ],
  'jobs.batch': jobSelection,
}

/** Throws AdminRefusal if the revision is not kept, or the namespace did not exist then. */
export async function planRestore(
  inquiry: QueryContext,
  to: Moment,
  { objects = [], namespace }: Scope,
): Promise<Plan> {
  const { past, store } = inquiry
  const ranges = await rangesOf(inquiry, { objects, namespace })
  if (ranges === undefined)
    throw new AdminRefusal('specify what to restore: a namespace with -n, or objects such as deployment/web')
  const revision = await revisionAt(inquiry, to)
  const isNamed = objects.length > 0
  const what = !isNamed ? `namespace ${namespace}` : objects.length === 1 ? objects[0] : `${objects.length} objects`
  const plan = new Plan(inquiry, `restore ${what} to ${revision}`, `skein restore --to ${revision}`)
  for (const object of objects) {
    const scope = { objects: [object], namespace }
    await assertKnown(inquiry, scope, await rangesOf(inquiry, scope))
  }
  if (!isNamed) await assertWasThere(plan, namespace!, revision)
  const keys = await plan.readable(await changedObjects(past, ranges, revision, store.revision), revision)
  const owned = new Map<string, ApiObject>()
  for await (const [key, before] of plan.objectsAt(keys, revision)) {
    const name = nameOf(key)!
    const now = living(plan.present(key))
    const known = now ?? (before === 'unknown' ? undefined : before)
    if (now && before && before !== 'unknown') await reportReplacedClaim(plan, key, before, now)
    if (known && isDerived(name, known)) {
      if (isNamed) plan.note(key, 'is managed by a controller: restore its owner')
    } else if (before === 'unknown') plan.missUnknown(key)
    else if (!isNamed && controllerOf(known)) {
      // An existing owned object is left to its controller.
      if (!before || now) continue
      // But a controller can only create an empty PVC.
      if (name.resource === claims && isOfLivingController(plan, before)) plan.create(key, before)
      else owned.set(key, before)
    } else if (before && now)
      plan.change(key, { before, after: now, now }, [...givenToAll, ...(given[name.resource] ?? [])])
    else if (before) plan.create(key, before)
    else if (now && !isDefaultAccount(name)) plan.add({ key, now })
  }
  createDependents(plan, owned)
  return plan
}

function isOfLivingController(plan: Plan, object: ApiObject): boolean {
  const controller = controllerOf(object)!
  const key = keyOfOwner(plan.inquiry.registry, object.metadata.namespace ?? '', controller)
  // An ephemeral volume is not for the next pod of the same name.
  return controller.kind !== 'Pod' && key !== undefined && living(plan.present(key)) !== undefined
}

/** A mistyped date must not delete a namespace. */
async function assertWasThere(plan: Plan, namespace: string, revision: number): Promise<void> {
  const key = keyOf('namespaces', '', namespace)
  plan.inquiry.rights.name([key])
  if (!(await plan.inquiry.rights.mayRead(key, revision))) {
    throw new ApiError(
      403,
      'Forbidden',
      `your roles in namespace ${namespace} do not cover the time before it was created`,
    )
  }
  for await (const [, object] of plan.objectsAt([key], revision)) {
    if (object !== undefined) continue
    throw new AdminRefusal(
      `there was no namespace ${namespace} at revision ${revision}: skein log -n ${namespace} shows when it existed`,
    )
  }
}
