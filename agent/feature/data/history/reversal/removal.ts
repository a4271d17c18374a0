import type { Item } from '../../../../../api/resource/cache/item.ts'
import { controllerOf, isDerived, keyOf, living, nameOf } from '../model/stored-object.ts'
import type { ObjectName } from '../shared/kinds.ts'
import { definitions } from './data/cluster-state.ts'
import type { Plan, Step } from './plan/plan.ts'

/** Every namespace gets one. */
export const isDefaultAccount = ({ resource, name }: ObjectName) => resource === 'serviceaccounts' && name === 'default'

/** Refuses deletions that would remove a node, or objects that users created later. */
export function guardRemovals(plan: Plan): void {
  for (const step of plan.steps.values()) {
    if (step.wanted !== undefined) continue
    const { key, name } = step
    const others = contentsOf(plan, step).filter((item) => isMeantToStay(plan, item)).length
    if (name.resource === 'nodes') plan.refuse(key, 'use skein node remove to remove a node')
    else if (others > 0)
      plan.refuse(key, `deleting it would also delete objects that were created since (${others}): delete those first`)
  }
}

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
