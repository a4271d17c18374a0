/** Allocates pool addresses to Services by the rules that MetalLB documents. Pure. */

import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { LabelSelector } from '../../../../../api/schema/generated/types/meta-v1.ts'
import { ClaimStamps } from '../../../../../api/schema/service/port-claims.ts'
import { byCreation, keyOf, namespaceOf } from '../../../../control/object/meta.ts'
import { type Labels, labelPredicate } from '../../../../control/object/selector.ts'
import { type Family, familyOfText } from '../../../../network/address/address.ts'
import type { PlannedAddress } from '../../../../network/ownership/announcement-plan.ts'
import { serviceSiteOf } from '../../../../network/ownership/service-site.ts'
import { askedAddresses, whyNotShared } from './address-requests.ts'
import { familiesOf, familyMismatch, fitsByDefault, requiresAll } from './families.ts'
import { annotationOf, formerAddressesAnnotation } from './kinds.ts'
import { addressesOf, hasAddress, type Pool, type Range } from './pool.ts'

export interface AllocationInput {
  services: readonly Service[]
  pools: readonly Pool[]
  /** Addresses that are in use elsewhere, even if they are in a pool, with their owners. */
  reserved: ReadonlyMap<string, string>
  /** The previous allocations. They survive a change of the Services' status. */
  planned: readonly PlannedAddress[]
  namespaceLabels(name: string): Labels | undefined
  /** `reserved` for the pools of one site. */
  reservedIn?(site: string): ReadonlyMap<string, string>
  /** The ranges of a pool without a site that this site can announce. */
  rangesInSite?(pool: Pool, service: Service, site: string): Range[]
}

export interface Grant {
  pool: Pool
  addresses: string[]
  /** The Service's site. */
  site?: string
}

/** A Service that no pool applies to has no Allocation. */
export type Allocation = Grant | { refusal: string }

/** The pools that a Service may use, best first, and the specific addresses that it requests, if any. */
type Claim = { pools: Pool[]; asked: string[] }

export const anyMatches = (selectors: readonly LabelSelector[] | undefined, labels: Labels | undefined): boolean =>
  selectors?.some((selector) => labelPredicate(selector)(labels)) ?? false

/** An empty list of selectors matches everything. */
export const isChosen = (selectors: readonly LabelSelector[] | undefined, labels: Labels | undefined): boolean =>
  !selectors?.length || anyMatches(selectors, labels)

/**
 * Services keep their addresses. Then those that request one are served, then the rest. Among equals the older claim
 * wins.
 */
export function allocate(input: AllocationInput): Map<Service, Allocation> {
  const ledger = new Ledger(input)
  const result = new Map<Service, Allocation>()
  const claims: (Claim & { service: Service; kept?: Grant })[] = []
  // An old Service that is edited to collide on a shared address must not displace the one that it shares with.
  const since = new Map(input.services.map((service) => [service, new ClaimStamps(service).latestMs]))
  for (const service of input.services.toSorted((a, b) => since.get(a)! - since.get(b)! || byCreation(a, b))) {
    const claim = ledger.claimOf(service)
    if (typeof claim === 'string') result.set(service, { refusal: claim })
    else claims.push({ ...claim, service, kept: ledger.keep(service, claim) })
  }
  for (const { service, pools, asked, kept } of claims.sort(
    (a, b) => Math.sign(b.asked.length) - Math.sign(a.asked.length),
  )) {
    const isNamed = annotationOf(service, 'address-pool') !== ''
    const open = kept ? [kept.pool] : pools.filter(({ object }) => isNamed || object.spec?.autoAssign !== false)
    if (asked.length > 0) result.set(service, ledger.takeAsked(service, pools[0]!, asked))
    else if (open.length > 0) result.set(service, ledger.takeAny(service, open, kept?.addresses ?? []))
  }
  return result
}

const formerAddressesOf = ({ metadata }: Service): string[] =>
  metadata?.annotations?.[formerAddressesAnnotation]?.split(',', 2) ?? []

class Ledger {
  /** The Services that ask for their former addresses, by namespace. */
  readonly #returning: Map<string, Service[]>
  readonly #input: AllocationInput
  /** By the site of the pool, then by address. */
  readonly #users = new Map<string | undefined, Map<string, Set<Service>>>()

  constructor(input: AllocationInput) {
    this.#input = input
    this.#returning = Map.groupBy(
      input.services.filter((one) => formerAddressesOf(one).length > 0),
      namespaceOf,
    )
  }

  /** The Service's claim, or why it can have no address. */
  claimOf(service: Service): Claim | string {
    const asked = askedAddresses(service)
    if (typeof asked === 'string') return asked
    const named = annotationOf(service, 'address-pool')
    const ofName = this.#input.pools.filter(({ name }) => named === '' || name === named)
    if (named !== '' && ofName.length === 0)
      return `there is no pool ${JSON.stringify(named.slice(0, 253))}: create it, or name another in metallb.io/address-pool`
    const fitting = ofName.filter((pool) => asked.every((address) => this.#isIn(pool, address)))
    if (asked.length > 0 && fitting.length === 0)
      return `${asked.join(' with ')} is outside ${named ? `the pool ${named}` : 'every pool'}: request an address inside, or add it to the pool`
    const pools = fitting.filter((pool) => this.#isFor(pool, service))
    if (pools.length === 0 && (named !== '' || asked.length > 0))
      return `the pool ${fitting[0]!.name} is reserved for other Services by its serviceAllocation: choose another`
    const offered =
      asked.length > 0 ? asked.map(familyOfText) : named ? pools[0]!.ranges.map(({ family }) => family) : []
    const mismatch = familyMismatch(service, offered, asked.length > 0)
    if (mismatch) return mismatch
    const isUsable = (pool: Pool) => named || asked.length || fitsByDefault(service, pool)
    const near = named || asked.length ? pools : pools.flatMap((pool) => this.#partInSite(pool, service))
    return { asked, pools: near.filter((pool) => isUsable(pool) || pool.fault).sort((a, b) => rankOf(a) - rankOf(b)) }
  }

  /** Gives the Service its previous addresses, as far as it may still have them. */
  keep(service: Service, { pools, asked }: Claim): Grant | undefined {
    const key = keyOf(service)
    const planned = this.#input.planned.filter(({ services }) => services.includes(key)).map(({ address }) => address)
    const had = [...planned, ...(service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? [])]
    for (const pool of pools) {
      const candidates = asked.length > 0 ? had : this.#afterUndo(service, pool, had)
      const inside = candidates.filter(
        (address) => this.#isIn(pool, address) && !this.#obstacle(service, pool, address),
      )
      const families = pool.fault ? allFamilies : familiesOf(service, pool)
      const addresses =
        asked.length > 0
          ? asked.filter((address) => inside.includes(address))
          : families.flatMap((family) => inside.find((address) => familyOfText(address) === family) ?? [])
      if (addresses.length > 0) return this.#take(service, { pool, addresses })
    }
    return undefined
  }

  /** A former address comes first, and is taken from another Service only within the namespace. */
  #afterUndo(service: Service, pool: Pool, had: string[]): string[] {
    const namespace = namespaceOf(service)
    const returning = this.#returning.get(namespace)
    if (!returning) return had
    const isForeign = (address: string): boolean =>
      this.#input.planned.some(
        (one) =>
          one.address === address &&
          one.pool === pool.name &&
          one.services.some((key) => !key.startsWith(`${namespace}/`)),
      )
    const isWanted = (address: string): boolean =>
      returning.some(
        (other) => formerAddressesOf(other).includes(address) && whyNotShared(service, other) !== undefined,
      )
    const former = formerAddressesOf(service).filter((address) => !isForeign(address))
    return [...former, ...had.filter((address) => isForeign(address) || !isWanted(address))]
  }

  takeAsked(service: Service, pool: Pool, addresses: string[]): Allocation {
    const refusal = addresses.map((address) => this.#obstacle(service, pool, address)).find(Boolean)
    return refusal ? { refusal } : this.#take(service, { pool, addresses })
  }

  takeAny(service: Service, pools: Pool[], kept: string[]): Allocation {
    for (const pool of pools) {
      const isFree = (address: string) => this.#obstacle(service, pool, address) === undefined
      if (pool.fault && kept.length > 0) return this.#take(service, { pool, addresses: kept })
      const found = familiesOf(service, pool).map((family) => {
        const fits = (address: string) =>
          familyOfText(address) === family && isFree(address) && hasAddress(pool, address)
        // A Service that may share an address does so before a new one is used.
        return kept.find(fits) ?? this.#usersOf(pool).keys().find(fits) ?? addressesOf(pool, family).find(isFree)
      })
      if (found[0] && (!requiresAll(service) || found.every(Boolean)))
        return this.#take(service, { pool, addresses: found.filter((address) => address !== undefined) })
    }
    return {
      refusal: `no address is free in the pool ${pools.map(({ name }) => name).join(' or ')}: add some, or delete a service`,
    }
  }

  #take(service: Service, grant: Grant): Grant {
    for (const address of grant.addresses) this.#usersOf(grant.pool).getOrInsert(address, new Set()).add(service)
    return { ...grant, site: this.#siteOf(service) }
  }

  #usersOf({ site }: Pool): Map<string, Set<Service>> {
    return this.#users.getOrInsertComputed(site, () => new Map())
  }

  #siteOf(service: Service): string | undefined {
    return serviceSiteOf(service, (name) => ({ metadata: { labels: this.#input.namespaceLabels(name) } }))
  }

  #partInSite(pool: Pool, service: Service): Pool[] {
    const site = this.#siteOf(service)
    if (site === undefined || pool.site !== undefined) return [pool]
    const ranges = this.#input.rangesInSite?.(pool, service, site) ?? pool.ranges
    const isHeld = ({ pool: name, services }: PlannedAddress) => name === pool.name && services.includes(keyOf(service))
    return ranges.length > 0 || (pool.fault && this.#input.planned.some(isHeld)) ? [{ ...pool, ranges }] : []
  }

  /** A typo in a pool's ranges does not take addresses away from the Services that have them. */
  #isIn(pool: Pool, address: string): boolean {
    if (hasAddress(pool, address)) return true
    return !!pool.fault && this.#input.planned.some((one) => one.address === address && one.pool === pool.name)
  }

  #isFor({ object, site }: Pool, service: Service): boolean {
    const { namespaces = [], namespaceSelectors = [], serviceSelectors } = object.spec?.serviceAllocation ?? {}
    const namespace = namespaceOf(service)
    const isOfNamespace =
      site !== undefined
        ? site === this.#siteOf(service)
        : namespaces.length + namespaceSelectors.length === 0 ||
          namespaces.includes(namespace) ||
          anyMatches(namespaceSelectors, this.#input.namespaceLabels(namespace))
    return isOfNamespace && isChosen(serviceSelectors, service.metadata?.labels)
  }

  #obstacle(service: Service, pool: Pool, address: string): string | undefined {
    const owner = ((pool.site && this.#input.reservedIn?.(pool.site)) || this.#input.reserved).get(address)
    if (owner !== undefined) return `${address} is the address of ${owner}: request another address`
    for (const other of this.#usersOf(pool).get(address) ?? []) {
      const [own, theirs] = [this.#siteOf(service), this.#siteOf(other)]
      if (own && theirs && own !== theirs) return `the site ${theirs} has ${address}: request another address`
      const why = other === service ? undefined : whyNotShared(service, other)
      if (why !== undefined) return `the service ${keyOf(other)} has ${address}${why}`
    }
    return undefined
  }
}

const allFamilies: Family[] = ['IPv4', 'IPv6']

/** Pools for certain services come before those for all: by their priority, the lowest first, those without one last. */
function rankOf({ object }: Pool): number {
  const allocation = object.spec?.serviceAllocation
  return allocation === undefined ? Number.MAX_SAFE_INTEGER : allocation.priority || Number.MAX_SAFE_INTEGER - 1
}
