import { timestamp } from '../../../../api/object/time.ts'
import { services } from '../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Condition } from '../../../../api/schema/generated/types/meta-v1.ts'
import { addressedCondition, isAddressed } from '../../../network/announce/plan.ts'
import type { Writer } from '../../loop/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { hasFinalizer, isDeleting, withMetadata, withoutFinalizer } from '../../object/meta.ts'
import { fromPoolAnnotation } from './kinds.ts'

/** Cloud load balancers hold services by it until they have let go of them; here there is nothing to let go of. */
const cleanupFinalizer = 'service.kubernetes.io/load-balancer-cleanup'

export type Verdict = Pick<Condition, 'status' | 'reason' | 'message'>

/** What a service is told. One at the nodes' addresses has neither pool nor verdict. */
export interface Outcome {
  addresses: string[]
  pool?: string
  verdict?: Verdict
}

/** With this one set, in its place, or without it. */
export function withCondition(
  all: Condition[] = [],
  type: string,
  verdict: Verdict | undefined,
  nowMs: number,
): Condition[] {
  const before = all.find((condition) => condition.type === type)
  if (verdict === undefined) return all.filter((condition) => condition !== before)
  const lastTransitionTime = before?.status === verdict.status ? before.lastTransitionTime : timestamp(nowMs)
  const condition = { type, ...verdict, lastTransitionTime }
  return before ? all.with(all.indexOf(before), condition) : [...all, condition]
}

/** Writes what differs. */
export async function tellService(
  given: Service,
  { addresses, pool, verdict }: Outcome,
  writer: Writer,
  nowMs: number,
): Promise<void> {
  let service = given
  if ((service.spec?.type !== 'LoadBalancer' || isDeleting(service)) && hasFinalizer(service, cleanupFinalizer))
    service = await writer.update(services, withoutFinalizer(service, cleanupFinalizer))
  if (isDeleting(service)) return
  const { [fromPoolAnnotation]: poolBefore, ...others } = service.metadata?.annotations ?? {}
  if (poolBefore !== pool && (pool || isAddressed(service))) {
    const annotations = pool ? { ...others, [fromPoolAnnotation]: pool } : others
    service = await writer.update(services, withMetadata(service, { annotations }))
  }
  const before = service.status?.loadBalancer?.ingress ?? []
  const ingress = addresses.map((ip) => ({ ip, ipMode: 'VIP' }))
  const conditions = withCondition(service.status?.conditions, addressedCondition, verdict, nowMs)
  if (isEquivalent(ingress, before) && isEquivalent(conditions, service.status?.conditions ?? [])) return
  const status = { loadBalancer: ingress.length > 0 ? { ingress } : {}, ...(conditions.length > 0 && { conditions }) }
  await writer.updateStatus(services, { ...service, status })
  if (verdict) writer.event(service, verdict.status === 'True' ? 'Normal' : 'Warning', verdict.reason, verdict.message)
  else if (before.length === 0 && ingress.length > 0)
    writer.event(service, 'Normal', 'EnsuredLoadBalancer', `Reachable at ${ingress.length} node(s) of the cluster`)
}
