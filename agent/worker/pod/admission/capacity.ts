import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { podRequests } from '../../../../api/schema/quota/pod-resources.ts'
import { milliCpu, wholeUnits } from '../../model/resources.ts'

/** The resources that a pod holds and wants on the node, for resize admission. */
export interface PodReservation {
  uid: string
  /** The pod with its desired resources. */
  wanted: Pod
  /** The pod with its allocated resources; the same object if they equal the desired ones. */
  allocated: Pod
  /** When the pod began to wait for free resources. */
  waitsSinceMs: number
}

interface Amounts {
  cpu: number
  memory: number
}

export const requestsOf = ({ spec }: Pod): Amounts => {
  const nanos = podRequests({ spec })
  const of = (name: string, unit: bigint) => Number(((nanos.get(name)?.nanos ?? 0n) + unit - 1n) / unit)
  return { cpu: of('cpu', 1_000_000n), memory: of('memory', 1_000_000_000n) }
}

/**
 * The kubelet's message for why a resize does not fit yet; undefined if it fits. Other pending resizes may take
 * precedence. Upstream: sortPendingResizes, canAdmitPod.
 */
export function resizeDeferralReason(
  uid: string,
  claims: readonly PodReservation[],
  allocatable: Readonly<Record<string, string>>,
): string | undefined {
  const held = new Map(claims.map((claim) => [claim.uid, requestsOf(claim.allocated)]))
  for (const { claim, wanted } of inOrder(claims)) {
    const others = [...held].flatMap(([other, amounts]) => (other === claim.uid ? [] : [amounts]))
    const lacking = insufficientResource(wanted, others, allocatable)
    // Until the resize is applied the pod holds the larger of both amounts, so later pods cannot take what it still
    // uses.
    if (lacking === undefined) held.set(claim.uid, larger(wanted, held.get(claim.uid)!))
    if (claim.uid === uid) return lacking && describeInsufficientResource(lacking)
  }
  return undefined
}

/** Amounts are in millicores, bytes or counts. */
interface Lack {
  name: string
  requested: number
  used: number
  capacity: number
}

export function insufficientResource(
  wanted: Amounts,
  others: readonly Amounts[],
  allocatable: Readonly<Record<string, string>>,
): Lack | undefined {
  const capacities: Amounts = { cpu: milliCpu(allocatable.cpu) ?? 0, memory: wholeUnits(allocatable.memory) ?? 0 }
  return (['cpu', 'memory'] as const)
    .map((name) => {
      const used = others.reduce((sum, amounts) => sum + amounts[name], 0)
      return { name, requested: wanted[name], used, capacity: capacities[name] }
    })
    .find(({ requested, used, capacity }) => requested > 0 && used + requested > capacity)
}

export const describeInsufficientResource = ({ name, requested, used, capacity }: Lack): string =>
  `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${used}, capacity: ${capacity}`

const larger = (a: Amounts, b: Amounts): Amounts => ({
  cpu: Math.max(a.cpu, b.cpu),
  memory: Math.max(a.memory, b.memory),
})

/** Sorts pending resizes: those that do not grow, then by priority, then Guaranteed pods, then the longest waiting. */
function inOrder(claims: readonly PodReservation[]): { claim: PodReservation; wanted: Amounts }[] {
  return claims
    .filter(({ wanted, allocated }) => wanted !== allocated)
    .map((claim) => {
      const [wanted, has] = [requestsOf(claim.wanted), requestsOf(claim.allocated)]
      const { spec, status } = claim.wanted
      const rank = [
        wanted.cpu > has.cpu || wanted.memory > has.memory ? 1 : 0,
        -(spec?.priority ?? 0),
        status?.qosClass === 'Guaranteed' ? 0 : 1,
        claim.waitsSinceMs,
      ]
      return { claim, wanted, rank }
    })
    .sort((a, b) => a.rank.map((value, i) => value - b.rank[i]!).find((difference) => difference !== 0) ?? 0)
}
