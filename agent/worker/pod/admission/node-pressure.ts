import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { isCritical } from '../../model/critical-pod.ts'
import type { PressureCondition } from '../../model/eviction-thresholds.ts'

/** The kubelet's message for rejecting a pod under node pressure; undefined if the pod is admitted. Upstream: Admit. */
export function pressureRejection(pod: Pod, conditions: readonly PressureCondition[]): string | undefined {
  if (conditions.length === 0 || isCritical(pod)) return undefined
  if (conditions.every((condition) => condition === 'MemoryPressure')) {
    if (pod.status?.qosClass !== 'BestEffort') return undefined
    const key = 'node.kubernetes.io/memory-pressure'
    const isTolerated = pod.spec!.tolerations?.some((toleration) => {
      const { effect, operator } = toleration
      const isForKey = toleration.key === key || (!toleration.key && operator === 'Exists')
      return isForKey && (!effect || effect === 'NoSchedule') && (operator === 'Exists' || !toleration.value)
    })
    if (isTolerated) return undefined
  }
  return `The node had condition: [${conditions.join(' ')}]. `
}
