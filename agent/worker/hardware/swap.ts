import type { Container, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { isCritical } from '../eviction/rank.ts'
import { wholeUnits } from '../model/resources.ts'

/** Kubernetes' LimitedSwap: a container that may grow beyond its request has the same part of the swap as of the memory. */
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
