import type { Container, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { isCritical } from '../model/critical-pod.ts'
import { wholeUnits } from '../model/resources.ts'

/**
 * A container's swap limit under LimitedSwap: a burstable container gets the same share of swap as it requests of
 * memory.
 */
export function swapBytesOf(
  pod: Pod,
  { resources }: Container,
  machine: { memoryBytes: number; swapBytes: number },
): number {
  const request = wholeUnits(resources?.requests?.memory) ?? 0
  const mayGrow = pod.status?.qosClass === 'Burstable' && request !== wholeUnits(resources?.limits?.memory)
  if (!mayGrow || isCritical(pod) || request > machine.memoryBytes) return 0
  return Math.floor((request / machine.memoryBytes) * machine.swapBytes)
}
