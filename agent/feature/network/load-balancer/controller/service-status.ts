import { isReason } from '../../../../../api/object/api-error.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import { services } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Condition } from '../../../../../api/schema/generated/types/meta-v1.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { hasFinalizer, isDeleting, withMetadata, withoutFinalizer } from '../../../../control/object/meta.ts'
import { addressedCondition, isAddressed } from '../../../../network/ownership/announcement-plan.ts'
import { waitingReasons } from '../../../../network/ownership/claims.ts'
import type { PortOwners } from '../../../../network/ownership/port-owners.ts'
import { portsCondition } from './concerned-services.ts'
import { formerAddressesAnnotation, fromPoolAnnotation } from './kinds.ts'

/** Cloud load balancers use this finalizer for their cleanup. Skein has nothing to clean up, and removes it. */
const cleanupFinalizer = 'service.kubernetes.io/load-balancer-cleanup'

export type ConditionState = Pick<Condition, 'status' | 'reason' | 'message'>

/** The status to write to a Service. A Service at the nodes' addresses has neither a pool nor a condition. */
export interface Outcome {
  addresses: string[]
  pool?: string
  verdict?: ConditionState
}

/** The conditions with this one set in place, or removed if it is undefined. */
export function withCondition(
  all: Condition[] = [],
  type: string,
  verdict: ConditionState | undefined,
  nowMs: number,
): Condition[] {
  const before = all.find((condition) => condition.type === type)
  if (verdict === undefined) return all.filter((condition) => condition !== before)
  const lastTransitionTime = before?.status === verdict.status ? before.lastTransitionTime : timestamp(nowMs)
  const condition = { type, ...verdict, lastTransitionTime }
  return before ? all.with(all.indexOf(before), condition) : [...all, condition]
}

/**
 * Writes what differs, and throws the first failure after trying every Service. `outcomeOf` gives undefined for a Service
 * whose addresses are another controller's.
 */
export async function writeServiceStatuses(
  all: readonly Service[],
  outcomeOf: (service: Service) => Outcome | undefined,
  owners: PortOwners,
  writer: Writer,
  nowMs: number,
): Promise<void> {
  const failures: unknown[] = []
  for (const given of all) {
    const outcome = outcomeOf(given)
    const message = owners.firstRefusal(given)
    const reason = owners.sizeFault(given) ? waitingReasons.size : waitingReasons.port
    try {
      const service = outcome ? await tellMetadata(given, outcome, writer) : given
      const refusal = message === undefined ? undefined : { status: 'False', reason, message }
      if (!isDeleting(service)) await tellStatus(service, outcome, refusal, writer, nowMs)
    } catch (error) {
      if (!isReason(error, 'NotFound')) failures.push(error)
    }
  }
  if (failures.length > 0) throw failures[0]
}

async function tellMetadata(given: Service, { pool }: Outcome, writer: Writer): Promise<Service> {
  let service = given
  if ((service.spec?.type !== 'LoadBalancer' || isDeleting(service)) && hasFinalizer(service, cleanupFinalizer))
    service = await writer.update(services, withoutFinalizer(service, cleanupFinalizer))
  const {
    [fromPoolAnnotation]: poolBefore,
    [formerAddressesAnnotation]: former,
    ...others
  } = service.metadata?.annotations ?? {}
  const isCurrent = poolBefore === pool || !(pool || isAddressed(service))
  if (isDeleting(service) || (isCurrent && former === undefined)) return service
  const annotations = pool ? { ...others, [fromPoolAnnotation]: pool } : others
  return await writer.update(services, withMetadata(service, { annotations }))
}

async function tellStatus(
  service: Service,
  outcome: Outcome | undefined,
  refusal: ConditionState | undefined,
  writer: Writer,
  nowMs: number,
): Promise<void> {
  const { loadBalancer: { ingress: before = [] } = {}, conditions: known = [] } = service.status ?? {}
  const ingress = outcome?.addresses.map((ip) => ({ ip, ipMode: 'VIP' })) ?? before
  const addressed = outcome ? withCondition(known, addressedCondition, outcome.verdict, nowMs) : known
  const conditions = withCondition(addressed, portsCondition, refusal, nowMs)
  if (isEquivalent(ingress, before) && isEquivalent(conditions, known)) return
  const status = { loadBalancer: ingress.length > 0 ? { ingress } : {}, ...(conditions.length > 0 && { conditions }) }
  await writer.updateStatus(services, { ...service, status })
  const { verdict } = outcome ?? {}
  if (verdict) writer.event(service, verdict.status === 'True' ? 'Normal' : 'Warning', verdict.reason, verdict.message)
  if (refusal && refusal.message !== verdict?.message) writer.event(service, 'Warning', refusal.reason, refusal.message)
  if (!verdict && !refusal && before.length === 0 && ingress.length > 0)
    writer.event(service, 'Normal', 'EnsuredLoadBalancer', `Reachable at ${ingress.length} address(es) of the nodes`)
}
