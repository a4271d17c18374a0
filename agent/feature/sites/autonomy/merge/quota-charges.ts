import type { ApiObject } from '../../../../../api/object/object.ts'
import { resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { configmaps, deployments, pods, replicasets, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { ResourceQuota } from '../../../../../api/schema/generated/types/core-v1.ts'
import { addTo, amountsOf, growth, type Sum, textsOf } from '../../../../../api/schema/quota/amounts.ts'
import { evaluatorOf, isCountedBy } from '../../../../../api/schema/quota/evaluators.ts'
import type { MainState, Writes } from './replica-sets.ts'

const counted = [pods, replicasets, deployments, configmaps, secrets]

/**
 * The quota with the usage that these writes add, or undefined if they add none. The writes bypass admission, so controllers could
 * otherwise use the same room again before the next recount. Pure.
 *
 * @param main the state before the writes
 */
export function chargedQuota(
  quota: ApiObject | undefined,
  main: MainState,
  writes: Writes,
  nowMs: number,
): ApiObject | undefined {
  const { spec, status } = (quota ?? {}) as ResourceQuota
  const usageIn = (state: Pick<MainState, 'get'>): Sum => {
    const sum: Sum = new Map()
    for (const key of writes.keys()) {
      const evaluator = evaluatorOf(counted.find((ref) => key.startsWith(resourcePrefix(ref)))!)!
      const object = state.get(key)
      if (object && isCountedBy(spec, evaluator, object)) addTo(sum, evaluator.usageOf(object, nowMs))
    }
    return sum
  }
  const used = amountsOf(status?.used)
  const added = new Map([...growth(usageIn(writes), usageIn(main))].filter(([limit]) => used.has(limit)))
  if (added.size === 0) return undefined
  addTo(used, added)
  return { ...quota!, status: { ...quota!.status, used: textsOf(used) } }
}
