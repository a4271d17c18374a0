import { type ApiObject, valueAt } from '../../../api/object/object.ts'
import type { Item } from '../../../api/resource/cache/item.ts'
import type { ObjectName } from '../api/kinds.ts'
import { controllerOf, isDerived, keyOf, keyOfOwner, living, nameOf } from '../stored-object.ts'
import type { Plan, Step } from './plan.ts'

export const definitions = 'customresourcedefinitions.apiextensions.k8s.io'

/** Every namespace gets one. */
export const isDefaultAccount = ({ resource, name }: ObjectName) => resource === 'serviceaccounts' && name === 'default'

/**
 * Looks at what each deletion would take along. `data` says what becomes of one that would cost the data of a volume, which
 * no history brings back.
 */
export function guardRemovals(plan: Plan, data: 'deleted' | 'kept' | 'refused'): void {
  for (const step of data === 'deleted' ? [] : plan.steps.values()) {
    if (releasesData(step))
      plan.refuse(step.key, "this change of it would delete a volume's data: --discard-data allows that")
  }
  const removals = [...plan.steps.values()].filter(({ wanted }) => wanted === undefined)
  const holding = data === 'deleted' || removals.length === 0 ? new Set() : holdersOfData(plan)
  for (const step of removals) {
    const { key, name } = step
    const others = contentsOf(plan, step).filter((item) => isMeantToStay(plan, item)).length
    if (name.resource === 'nodes') plan.refuse(key, 'a node is taken out by skein node remove')
    else if (others > 0)
      plan.refuse(key, `deleting it would take along what was made since (${others}): delete that first`)
    else if (!holding.has(key)) continue
    else if (data === 'refused')
      plan.refuse(key, "deleting it would delete a volume's data: --discard-data allows that")
    else {
      plan.steps.delete(key)
      plan.note(key, "came later, and stays: deleting it would delete a volume's data, which --discard-data allows")
    }
  }
}

/** Changes after which a loop deletes data. */
function releasesData({ name: { resource }, now, wanted }: Step): boolean {
  if (!now?.spec || !wanted?.spec) return false
  if (resource === 'statefulsets.apps') {
    const whenScaled = valueAt(wanted.spec, ['persistentVolumeClaimRetentionPolicy', 'whenScaled'])
    return whenScaled === 'Delete' && Number(wanted.spec.replicas) < Number(now.spec.replicas)
  }
  return resource === 'persistentvolumes' && now.status?.phase === 'Released' && isRetained(now) && !isRetained(wanted)
}

const isRetained = (volume: ApiObject) => volume.spec?.persistentVolumeReclaimPolicy === 'Retain'

function contentsOf({ inquiry: { registry } }: Plan, { name: { resource, name } }: Step): Item[] {
  if (resource === definitions) return registry.cache.of(keyOf(name, '', '')).list()
  if (resource !== 'namespaces') return []
  const caches = registry.resources.flatMap((one) => (one.storage && one.namespaced ? [registry.cacheOf(one)] : []))
  return [...new Set(caches)].flatMap((cache) => cache.list(name))
}

function isMeantToStay(plan: Plan, { key, object }: Item): boolean {
  const name = nameOf(key)!
  const goesAnyway = !living(object) || (plan.steps.has(key) && !plan.steps.get(key)!.wanted)
  return !(goesAnyway || controllerOf(object) || isDerived(name, object) || isDefaultAccount(name))
}

/** The keys of volumes whose data goes with their claims, of those claims, and of all that they would go with. */
function holdersOfData(plan: Plan): Set<string> {
  const { registry } = plan.inquiry
  const holders = new Set<string>()
  const add = (key: string | undefined) => {
    if (key === undefined || holders.has(key)) return
    holders.add(key)
    const { namespace, resource } = nameOf(key)!
    holders.add(keyOf('namespaces', '', namespace)).add(keyOf(definitions, '', resource))
    for (const owner of plan.present(key)?.metadata.ownerReferences ?? []) add(keyOfOwner(registry, namespace, owner))
  }
  for (const { key, object } of registry.cache.of(keyOf('persistentvolumes', '', '')).values()) {
    const claim = object.spec?.claimRef as { namespace?: string; name?: string } | undefined
    // The same undo may take the policy back.
    if (!claim || (isRetained(object) && isRetained(plan.steps.get(key)?.wanted ?? object))) continue
    add(key)
    add(keyOf('persistentvolumeclaims', claim.namespace ?? '', claim.name ?? ''))
  }
  return holders
}
