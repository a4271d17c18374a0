import { ApiError } from '../../../../../api/object/api-error.ts'
import { copyJson } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ResourceDefinition } from '../../../../../api/resource/definition.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { deleteObject } from '../../../../../api/resource/write/delete.ts'
import { createObject, updateObject } from '../../../../../api/resource/write/write.ts'
import { groupAndResource, keyOfOwner, nameOf } from '../model/stored-object.ts'
import { nameText } from '../shared/kinds.ts'
import { definitions } from './data/cluster-state.ts'
import { contentOf, isSameContent, revertedObject } from './plan/content.ts'
import type { Plan, Step } from './plan/plan.ts'
import type { Staging } from './staging.ts'

/** Resources that are written first, because other objects need them for admission or to start. */
const first = [
  'namespaces',
  definitions,
  'resourcequotas',
  'limitranges',
  'priorityclasses.scheduling.k8s.io',
  'runtimeclasses.node.k8s.io',
  'storageclasses.storage.k8s.io',
  'serviceaccounts',
  'roles.rbac.authorization.k8s.io',
  'persistentvolumes',
  'persistentvolumeclaims',
  'secrets',
  'configmaps',
  'services',
]

/** Orders owners before their dependents, and deletions last. A quota is deleted before anything is charged to it. */
export function inOrder(plan: Plan): Step[] {
  const rankOf = ({ key, name: { resource }, wanted }: Step) => {
    if (!wanted && resource !== 'resourcequotas') return first.length + 2
    if (plan.definitionOf(key) === undefined) return first.length + 1
    return first.includes(resource) ? first.indexOf(resource) : first.length
  }
  const ranked = [...plan.steps.values()].map((step) => ({ step, rank: rankOf(step) })).sort((a, b) => a.rank - b.rank)
  const byUid = new Map(ranked.flatMap(({ step }) => (step.now ? [] : [[step.wanted!.metadata.uid, step] as const])))
  const seen = new Set<Step>()
  const ordered: Step[] = []
  const visit = (step: Step | undefined) => {
    if (step === undefined || seen.has(step)) return
    seen.add(step)
    for (const { uid } of step.wanted?.metadata.ownerReferences ?? []) visit(byUid.get(uid))
    ordered.push(step)
  }
  for (const { step } of ranked) visit(step)
  return ordered
}

/** Throws ApiError 403. */
export function authorize({ inquiry: { rights } }: Plan, { name, now, wanted }: Step): void {
  if (!now) rights.require('create', { ...name, name: '' })
  else if (!wanted) rights.require('delete', name)
  else if (!rights.may('patch', name)) rights.require('update', name)
}

/** Stages the step through the API's own verb, and throws its ApiError. */
export async function stage(
  plan: Plan,
  { registry, context }: Staging,
  step: Step,
  definition: ResourceDefinition,
): Promise<void> {
  const { key, name, now, wanted, managedFields } = step
  const warn = (text: string) => context.warn(`${nameText(name)}: ${text}`)
  const target = { definition, namespace: name.namespace, name: name.name, context: { ...context, warn } }
  // Restoring managedFields lets the former field managers apply again without a conflict.
  const isApplied = managedFields !== undefined
  const managed = (object: ApiObject) => {
    if (isApplied) object.metadata.managedFields = copyJson(managedFields)
    return object
  }
  if (now === undefined) {
    const make = () => managed(withOwnersOfNow(registry, contentOf(wanted!, definition)))
    await createObject(registry, target, make, { isApplied })
    return
  }
  const unchanged = () => {
    const present = plan.present(key)
    if (present && isSameContent(present, now, definition)) return present
    throw new ApiError(409, 'Conflict', 'it was modified concurrently: try again')
  }
  if (wanted === undefined) {
    const preconditions = { uid: unchanged().metadata.uid }
    await deleteObject(registry, target, { propagationPolicy: 'Background', preconditions })
    return
  }
  // Its status may be newer than the plan's.
  const compute = () => {
    const { object } = revertedObject({ before: wanted, after: now, now: unchanged() }, definition)
    return managed(withOwnersOfNow(registry, object, now))
  }
  await updateObject(registry, target, { subresource: '', verb: 'update', compute, isApplied })
}

/** Gives new references the uids that their owners got when they came back. References that `now` has stay as they are. */
function withOwnersOfNow(registry: Registry, object: ApiObject, now?: ApiObject): ApiObject {
  const { ownerReferences = [], ...metadata } = object.metadata
  const owners = ownerReferences.flatMap((owner) => {
    if (now?.metadata.ownerReferences?.some(({ uid }) => uid === owner.uid)) return [owner]
    const name = nameOf(keyOfOwner(registry, metadata.namespace ?? '', owner) ?? '')
    const found = name && registry.view().get(groupAndResource(name.resource), name.namespace, name.name)
    return found ? [{ ...owner, uid: found.object.metadata.uid! }] : []
  })
  return { ...object, metadata: owners.length > 0 ? { ...metadata, ownerReferences: owners } : metadata }
}
