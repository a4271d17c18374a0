import { configmaps, services as servicesRef } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import type { ControllerDefinition } from '../../../../control/controller-runtime/controller.ts'
import { isDeleting } from '../../../../control/object/meta.ts'
import { serviceFamilies } from '../../../../network/address/service-families.ts'
import { isAddressed } from '../../../../network/ownership/announcement-plan.ts'
import {
  mayUseNodeAddresses,
  serviceOwner,
  statusAddresses,
  waitingReasons,
} from '../../../../network/ownership/claims.ts'
import type { PortOwners } from '../../../../network/ownership/port-owners.ts'
import { isConcerned } from './concerned-services.ts'
import { isReady, planKey, portOwners, watchOwnership } from './ownership.ts'
import { type Outcome, writeServiceStatuses } from './service-status.ts'

export const isExcluded = (node: Node): boolean =>
  isDeleting(node) || node.metadata?.labels?.['node.kubernetes.io/exclude-from-external-load-balancers'] !== undefined

/**
 * Where a LoadBalancer is reached without a pool: at the offered addresses of the ready nodes, which forward its ports.
 * A new Service gets an address once it has all its ports there. One that is running keeps an address while it has any.
 */
export function outcomeAtNodes(service: Service, owners: PortOwners): Outcome {
  if (service.spec?.type !== 'LoadBalancer' || !mayUseNodeAddresses(service)) return { addresses: [] }
  const waiting = (reason: string, message: string): Outcome => ({
    addresses: [],
    verdict: { status: 'False', reason, message },
  })
  const fault = owners.sizeFault(service)
  if (fault) return waiting(waitingReasons.size, fault)
  const candidates = owners.places.nodeAddressesOf(service, ({ node }) => isReady(node))
  if (candidates.length === 0 && owners.reservations.hosts.length > 0)
    return waiting(
      waitingReasons.node,
      `no ready node offers an ${serviceFamilies(service).join(' or ')} address for it: see skein status`,
    )
  const isRunning = statusAddresses(service).length > 0
  const ports = service.spec.ports ?? []
  let refusal: string | undefined
  const addresses = candidates.filter((address) => {
    const refusals = ports.flatMap(
      ({ protocol = 'TCP', port }) => owners.refusal(serviceOwner(service), { address, protocol, port }) ?? [],
    )
    refusal ??= refusals[0]
    return refusals.length === 0 || (isRunning && refusals.length < ports.length)
  })
  return addresses.length === 0 && refusal ? waiting(waitingReasons.port, refusal) : { addresses }
}

/**
 * The controller for clusters without pools, or with MetalLB. `othersClass` is MetalLB's class, or '' for Services
 * without one.
 */
export function nodeAddressController(
  { informers, clock }: ControlContext,
  othersClass?: string,
): ControllerDefinition {
  /** What one Service may have depends on all others, so there is one key. */
  const all = () => ['nodes']
  const isOfOthers = ({ spec }: Service) =>
    spec?.type === 'LoadBalancer' && (spec.loadBalancerClass ?? '') === othersClass
  return {
    name: 'service-controller',
    initial: all(),
    watches: watchOwnership(all, isConcerned),
    async reconcile(_, writer) {
      const leftPlan = informers.of(configmaps).get(planKey)
      if (leftPlan) await writer.delete(configmaps, leftPlan)
      const owners = portOwners(informers, (service) => !isOfOthers(service))
      const outcomeOf = (service: Service): Outcome | undefined => {
        if (!isOfOthers(service))
          return mayUseNodeAddresses(service) || isAddressed(service) ? outcomeAtNodes(service, owners) : undefined
        // The addresses stay in the status, where MetalLB finds and keeps those from its pools.
        return isAddressed(service) ? { addresses: statusAddresses(service) } : undefined
      }
      const services = informers.of(servicesRef).list().filter(isConcerned)
      await writeServiceStatuses(services, outcomeOf, owners, writer, clock.nowMs())
      return undefined
    },
  }
}
