/** Derives Gateway API conditions and problem messages from a plan. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { PlannedGateway, PlannedListener } from '../gateway/listeners.ts'
import type { PlannedRoute } from '../gateway/routes.ts'
import { poolAddresses } from '../gateway/sites.ts'
import { ingressPorts } from '../ingresses/planner.ts'
import { ValidationError } from '../model/checks.ts'
import { nameOf } from '../model/hosts.ts'
import type { Problem } from '../model/model.ts'
import type { Plan } from '../plan/plan.ts'
import type { Proxies } from './addresses.ts'

/** A condition without its time and generation. */
export interface ConditionResult {
  type: string
  status: 'True' | 'False'
  reason: string
  message: string
}

/** @param remark the message for a condition that is true */
export const conditionResult = (type: string, refusal: ValidationError | undefined, remark = ''): ConditionResult =>
  refusal
    ? { type, status: 'False', reason: refusal.reason, message: refusal.message }
    : { type, status: 'True', reason: type, message: remark }

const pending = new ValidationError('no node serves it yet: if this persists, run `skein status`', 'Pending')

const notAccepted = ({ refusal, spec }: PlannedListener, proxies: Proxies) =>
  refusal ?? (proxies.serves(spec.port) ? undefined : proxies.obstacle(spec.port))

export function listenerConditions(listener: PlannedListener, proxies: Proxies): ConditionResult[] {
  const { spec, unresolved, isServed } = listener
  const refusal = notAccepted(listener, proxies)
  const invalid =
    isServed && !refusal
      ? undefined
      : new ValidationError((refusal ?? unresolved)?.message ?? 'its Gateway is not accepted', 'Invalid')
  return [
    conditionResult('Accepted', refusal),
    conditionResult('ResolvedRefs', unresolved),
    conditionResult(
      'Programmed',
      invalid ?? (proxies.serves(spec.port) ? undefined : pending),
      proxies.obstacle(spec.port)?.message,
    ),
    ...(refusal?.reason.endsWith('Conflict')
      ? [{ ...conditionResult('Conflicted', refusal), status: 'True' as const }]
      : []),
  ]
}

export const servedPorts = ({ listeners }: PlannedGateway): number[] => [
  ...new Set(listeners.filter(({ isServed }) => isServed).map(({ spec }) => spec.port)),
]

export function gatewayAddresses(planned: PlannedGateway, proxies: Proxies): string[] {
  const { gateway, isShared, service, refusal } = planned
  if (refusal) return []
  const ofPool = poolAddresses(service)
  const [asked] = gateway.spec.addresses ?? []
  if (asked) return ofPool.filter((address) => address === (asked.value || address))
  if (ofPool.length > 0) return ofPool
  // A Gateway's status allows at most 16 addresses.
  if (isShared) return proxies.addresses(servedPorts(planned)).slice(0, 16)
  return service?.spec?.clusterIP ? (service.spec.clusterIPs ?? [service.spec.clusterIP]) : []
}

function addressRefusal(planned: PlannedGateway, proxies: Proxies): ValidationError | undefined {
  if (gatewayAddresses(planned, proxies).length > 0) return undefined
  const [asked] = planned.gateway.spec.addresses ?? []
  if (!asked || !planned.service) return pending
  const told = planned.service.status?.conditions?.find(({ status }) => status === 'False')?.message
  return new ValidationError(
    told ?? 'no IPAddressPool has assigned it an address yet: create a pool, or remove "addresses"',
    asked.value ? 'AddressNotUsable' : 'AddressNotAssigned',
  )
}

function insideOnly({ rival, service }: PlannedGateway): ValidationError | undefined {
  if (!rival || !service || poolAddresses(service).length > 0) return undefined
  return new ValidationError(
    `the older ${nameOf(rival)} has the same port and host at the nodes' addresses, so this one is reachable inside the cluster only: ` +
      'give its listeners other hostnames or ports, or create an IPAddressPool',
    'HostConflict',
  )
}

/** @param remark a message about its other problems */
export function gatewayConditions(planned: PlannedGateway, proxies: Proxies, remark?: string): ConditionResult[] {
  const refused = planned.listeners.flatMap((listener) => notAccepted(listener, proxies) ?? [])
  const accepted = conditionResult(
    'Accepted',
    planned.refusal ?? (refused[0] && new ValidationError(refused[0].message, 'ListenersNotValid')),
    remark,
  )
  if (!planned.refusal && refused.length < planned.listeners.length) accepted.status = 'True'
  const isInvalid = accepted.status === 'False' || servedPorts(planned).length === 0
  const refusal = isInvalid
    ? new ValidationError('none of its listeners can be served', 'Invalid')
    : addressRefusal(planned, proxies)
  return [accepted, conditionResult('Programmed', refusal, insideOnly(planned)?.message)]
}

export const routeConditions = (
  { unresolved }: PlannedRoute,
  refusal: ValidationError | undefined,
  remark?: string,
): ConditionResult[] => [conditionResult('Accepted', refusal, remark), conditionResult('ResolvedRefs', unresolved)]

/** All that is wrong, for events and for `skein ingress`. */
export function problemsOf(plan: Plan, proxies: Proxies): Problem[] {
  const problems = [...plan.problems]
  const add = (object: KubernetesObject, refusals: (ValidationError | undefined)[], about = '') => {
    for (const one of refusals)
      if (one && one !== pending) problems.push({ object, reason: one.reason, message: about + one.message })
  }
  const [plain, tls] = Object.values(ingressPorts).map((port) => proxies.obstacle(port))
  for (const ingress of plan.ingresses) add(ingress, ingress.spec?.tls?.length ? [plain, tls] : [plain])
  for (const route of plan.ingressRoutes) add(route, [plain, tls])
  for (const planned of plan.gateways) {
    add(planned.gateway, [planned.refusal ?? addressRefusal(planned, proxies), insideOnly(planned)])
    for (const { spec, refusal, unresolved } of planned.listeners) {
      add(planned.gateway, [refusal ?? proxies.obstacle(spec.port), unresolved], `listener ${spec.name}: `)
    }
  }
  for (const { route, parents, unresolved } of plan.routes)
    add(route, [...parents.map(({ refusal }) => refusal), unresolved])
  return problems
}
