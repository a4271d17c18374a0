import { isReason } from '../../../../../api/object/api-error.ts'
import {
  configmaps,
  namespaces,
  nodes as nodesRef,
  servicecidrs,
  services as servicesRef,
} from '../../../../../api/schema/generated/resources.ts'
import type { Node, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../../../control/controller-runtime/controller.ts'
import type { Informers } from '../../../../control/controller-runtime/informers.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { type Family, familyOfText } from '../../../../network/address/address.ts'
import {
  isAddressed,
  type Plan,
  planData,
  planName,
  readPlan,
} from '../../../../network/ownership/announcement-plan.ts'
import { apiAddressesOf } from '../../../../network/ownership/api-address.ts'
import { mayUseNodeAddresses, waitsForNodes } from '../../../../network/ownership/claims.ts'
import { serviceSiteOf } from '../../../../network/ownership/service-site.ts'
import { askedAddresses } from './address-requests.ts'
import { addressKey, planOf } from './advertisement.ts'
import { type Allocation, allocate } from './allocation.ts'
import { isConcerned } from './concerned-services.ts'
import { advertisementsRef, annotationOf, bgpAdvertisementsRef, poolClass, poolNamespaces, poolsRef } from './kinds.ts'
import { outcomeAtNodes } from './node-addresses.ts'
import { apiAddressKey, planKey, portOwners, watchOwnership } from './ownership.ts'
import { type Pool, readPools, sizeOf } from './pool.ts'
import { type Outcome, withCondition, writeServiceStatuses } from './service-status.ts'
import { nodeAddressesBySite, rangesInSite } from './site-pools.ts'

/** What one service may have depends on all others: there is one key. */
const all = () => ['pools']

/** Manifests that were written for MetalLB may name it as their class. */
const mayHavePool = ({ spec }: Service): boolean =>
  spec?.type === 'LoadBalancer' &&
  (!spec.loadBalancerClass || spec.loadBalancerClass === poolClass || /^metallb\b/.test(spec.loadBalancerClass))

const createdAt = ({ metadata }: Pick<Service, 'metadata'>): string => metadata?.creationTimestamp ?? ''

/**
 * A Service that names a pool or an address wants no other. One that waits for the nodes has no clients there, and neither has one
 * that is as new as its pool, and got node addresses only because this controller was starting.
 */
const mayStayAtNodes = (service: Service, allocation: Allocation): boolean =>
  annotationOf(service, 'address-pool') === '' &&
  askedAddresses(service).length === 0 &&
  !waitsForNodes(service) &&
  ('refusal' in allocation || createdAt(service) < createdAt(allocation.pool.object))

/**
 * Gives Services pool addresses, or the nodes' addresses if no pool applies, and writes the plan that the nodes
 * announce.
 */
export function poolController({ informers, clock }: ControlContext, hasBgp: boolean): ControllerDefinition {
  /** The status last written to each pool, by uid. MetalLB's own CRDs store only part of it, and older ones none. */
  let told = new Map<string, string>()
  return {
    name: 'service-controller',
    initial: all(),
    watches: [
      ...watchOwnership(all, isConcerned),
      watch(poolsRef, all),
      watch(advertisementsRef, all),
      ...(hasBgp ? [watch(bgpAdvertisementsRef, all)] : []),
    ],
    async reconcile(_, writer) {
      const nodes = informers.of(nodesRef).list()
      const services = informers.of(servicesRef).list().filter(isConcerned)
      const { pools, allocations, plan, unheard } = decide(informers, services, nodes, hasBgp)
      // The plan is written first, because the next leader relies on it even if few Services were updated.
      await writePlan(plan, informers, writer)
      const failures: unknown[] = []
      const note = (error: unknown) => isReason(error, 'NotFound') || failures.push(error)
      const owners = portOwners(informers, (service) => {
        const allocation = allocations.get(service)
        // Undefined leaves it to the Service's status.
        return allocation && mayStayAtNodes(service, allocation) ? undefined : !allocation
      })
      const outcomeOfAny = (service: Service) => {
        const allocation = allocations.get(service)
        if (allocation) {
          const outcome = outcomeOf(service, allocation, unheard)
          // Clients may use the nodes' addresses that the Service had before there was a pool.
          const kept = owners.isAtNodes(service) ? outcomeAtNodes(service, owners).addresses : []
          return { ...outcome, addresses: [...outcome.addresses, ...kept] }
        }
        const isOurs = mayHavePool(service) || mayUseNodeAddresses(service) || isAddressed(service)
        return isOurs ? outcomeAtNodes(service, owners) : undefined
      }
      await writeServiceStatuses(services, outcomeOfAny, owners, writer, clock.nowMs()).catch(note)
      const before = told
      told = new Map()
      for (const pool of pools) {
        const counts = countsOf(pool, plan)
        const silence = plannedOf(pool, plan)
          .map(({ address }) => unheard.get(addressKey(pool, address)))
          .find(Boolean)
        const text = JSON.stringify([counts, pool.fault, silence])
        try {
          if (before.get(uidOf(pool.object)) !== text) await tellPool(pool, counts, silence, writer, clock.nowMs())
          told.set(uidOf(pool.object), text)
        } catch (error) {
          note(error)
        }
      }
      if (failures.length > 0) throw failures[0]
      return undefined
    },
  }
}

function decide(informers: Informers, services: Service[], nodes: Node[], hasBgp: boolean) {
  const inner = [
    ...nodes.flatMap(({ spec }) => spec?.podCIDRs ?? []),
    ...informers
      .of(servicecidrs)
      .list()
      .flatMap(({ spec }) => spec?.cidrs ?? []),
  ]
  const pools = readPools(informers.of(poolsRef).list(), inner)
  const usable = pools.filter(({ isIgnored }) => !isIgnored)
  const ofNodes = nodeAddressesBySite(nodes)
  const ofApi = apiAddressesOf(informers.of(configmaps).get(apiAddressKey)?.data).map(
    ({ host }) => [host, 'the API'] as const,
  )
  const asksForNode = (service: Service) =>
    mayUseNodeAddresses(service) &&
    ofNodes(serviceSiteOf(service, (name) => informers.of(namespaces).get(name))).has(
      service.spec?.loadBalancerIP ?? '',
    )
  const advertisements = informers
    .of(advertisementsRef)
    .list()
    .filter((one) => poolNamespaces.includes(namespaceOf(one)))
  const routed = hasBgp ? poolNamespaces.flatMap((namespace) => informers.of(bgpAdvertisementsRef).list(namespace)) : []
  const allocations = allocate({
    services: usable.length === 0 ? [] : services.filter((service) => mayHavePool(service) && !asksForNode(service)),
    pools: usable,
    reserved: new Map([...ofNodes(undefined), ...ofApi]),
    reservedIn: (site) => new Map([...ofNodes(site), ...ofApi]),
    rangesInSite: rangesInSite(nodes, advertisements, routed),
    planned: readPlan(informers.of(configmaps).get(planKey)).addresses,
    namespaceLabels: (name) => informers.of(namespaces).get(name)?.metadata?.labels,
  })
  return { pools, allocations, ...planOf(allocations, advertisements, nodes, routed) }
}

function outcomeOf({ spec }: Service, allocation: Allocation, unheard: ReadonlyMap<string, string>): Outcome {
  if ('refusal' in allocation)
    return { addresses: [], verdict: { status: 'False', reason: 'AllocationFailed', message: allocation.refusal } }
  const {
    addresses,
    pool: { name: pool },
  } = allocation
  const silence = addresses.map((address) => unheard.get(addressKey(allocation.pool, address))).find(Boolean)
  if (silence) return { addresses, pool, verdict: { status: 'False', reason: 'NotAnnounced', message: silence } }
  const wantsMore =
    spec?.externalTrafficPolicy === 'Local' ||
    spec?.sessionAffinity === 'ClientIP' ||
    spec?.ports?.some(({ protocol }) => protocol === 'SCTP')
  const isLess =
    wantsMore && !spec?.ipFamilies?.includes('IPv6') && addresses.some((address) => familyOfText(address) === 'IPv6')
  const less = isLess ? "; over IPv6, pods see a node's address instead of the client's, and SCTP is not supported" : ''
  return {
    addresses,
    pool,
    verdict: {
      status: 'True',
      reason: 'IPAllocated',
      message: `${addresses.join(' and ')} of the pool ${pool}${less}`,
    },
  }
}

async function writePlan(plan: Plan, informers: Informers, writer: Writer): Promise<void> {
  const stored = informers.of(configmaps).get(planKey)
  const data = planData(plan)
  if (plan.addresses.length === 0) return stored && writer.delete(configmaps, stored)
  if (stored === undefined)
    await writer.create(configmaps, { metadata: { name: planName, namespace: 'kube-system' }, data })
  else if (!isEquivalent(stored.data, data)) await writer.update(configmaps, { ...stored, data })
}

const plannedOf = (pool: Pool, plan: Plan): Plan['addresses'] =>
  plan.addresses.filter((planned) => planned.pool === pool.name && !pool.isIgnored)

function countsOf(pool: Pool, plan: Plan) {
  const own = plannedOf(pool, plan)
  const assigned = (family: Family) => own.filter(({ address }) => familyOfText(address) === family).length
  const available = (family: Family) => Math.max(0, sizeOf(pool, family) - assigned(family))
  return {
    assignedIPv4: assigned('IPv4'),
    assignedIPv6: assigned('IPv6'),
    availableIPv4: available('IPv4'),
    availableIPv6: available('IPv6'),
  }
}

async function tellPool(
  { object, fault }: Pool,
  counts: ReturnType<typeof countsOf>,
  silence: string | undefined,
  writer: Writer,
  nowMs: number,
): Promise<void> {
  const verdict = fault
    ? { status: 'False', reason: 'InvalidPool', message: fault }
    : { status: 'True', reason: 'Accepted', message: '' }
  const accepted = withCondition(object.status?.conditions, 'Accepted', verdict, nowMs)
  const announced = silence ? { status: 'False', reason: 'NotAnnounced', message: silence } : undefined
  const status = { ...counts, conditions: withCondition(accepted, 'Announced', announced, nowMs) }
  if (isEquivalent(status, object.status)) return
  await writer.updateStatus(poolsRef, { ...object, status })
  if (fault) writer.event(object, 'Warning', verdict.reason, fault)
}
