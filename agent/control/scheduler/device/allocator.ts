import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { DeviceConstraint } from '../../../../api/schema/generated/types/resource-v1.ts'
import { keyOf } from '../../object/meta.ts'
import { untoleratedTaint } from '../../object/taint.ts'
import type { AllocatedState } from './allocated-state.ts'
import { consumedCapacity } from './consumed-capacity.ts'
import { isAvailableOnNode, type Pool, type PoolDevice } from './pools.ts'
import { AllocationError, appliesToRequest, type RequestAlternative, selects } from './request.ts'

/** The most devices that one ResourceClaim's status can list. */
const maxOfClaim = 32
/** The limit over all claims of a pod; the search recurses once per device. */
const maxOfPod = 1024
/** Extra search steps per device, so that a large pool can be scanned. */
const stepsOfDevice = 32

/** A device allocated for a request. */
export interface DeviceAllocation {
  alternative: RequestAlternative
  offer: PoolDevice
  /** The consumed capacity of a shareable device. */
  share?: Record<string, string>
}

export interface DeviceInventory {
  pools: readonly Pool[]
  allocatedState: AllocatedState
}

/**
 * Allocates devices for all requests on one node: the first working combination in the order of alternatives and pools,
 * as Kubernetes chooses it. Undefined if there is none. The allocated state is left unchanged. Throws AllocationError,
 * also after `maxSteps`, because the search is exponential and shares its thread with the API.
 */
export function findDevices(
  requests: RequestAlternative[][],
  node: Node,
  stock: DeviceInventory,
  maxSteps: number,
): DeviceAllocation[] | undefined {
  const pools = stock.pools.filter(({ reaches }) => reaches.some((reach) => isAvailableOnNode(reach, node)))
  const steps = pools.reduce((sum, { offers }) => sum + offers.length * stepsOfDevice, maxSteps)
  const found = new Search(requests, node, { ...stock, pools }, steps).run()
  const invalid = pools.find(({ fault }) => fault === 'invalid')
  if (!found && invalid) throw new AllocationError(`invalid resource pools were encountered: ${invalid.name}`)
  return found
}

class Search {
  readonly #grants: DeviceAllocation[] = []
  readonly #candidates = new Map<RequestAlternative, DeviceAllocation[]>()
  #steps = 0

  constructor(
    readonly requests: RequestAlternative[][],
    readonly node: Node,
    readonly stock: DeviceInventory,
    readonly maxSteps: number,
  ) {}

  run(): DeviceAllocation[] | undefined {
    for (const [claim, requests] of Map.groupBy(this.requests, ([alternative]) => alternative!.claim)) {
      const least = requests.reduce(
        (sum, ways) => sum + Math.min(...ways.map((alternative) => this.#countOf(alternative))),
        0,
      )
      if (least <= maxOfClaim) continue
      throw new AllocationError(
        `claim ${keyOf(claim)}: number of requested devices ${least} exceeds the claim limit of ${maxOfClaim}`,
      )
    }
    // Skip alternatives that cannot be satisfied on their own, instead of retrying them for every earlier choice.
    const isPossible = (alternative: RequestAlternative) =>
      this.#freeFor(alternative).length >= this.#countOf(alternative)
    return this.requests.every((ways) => ways.some(isPossible)) ? this.#meet(0) : undefined
  }

  readonly #spend = (steps: number): void => {
    this.#steps += steps
    if (this.#steps > this.maxSteps) throw new AllocationError('timed out trying to allocate devices')
  }

  /** A request for all devices needs at least one. */
  #countOf(alternative: RequestAlternative): number {
    return alternative.allocationMode === 'All'
      ? Math.max(1, this.#candidatesOf(alternative).length)
      : (alternative.count ?? 1)
  }

  #candidatesOf(alternative: RequestAlternative): DeviceAllocation[] {
    const known = this.#candidates.get(alternative)
    if (known) return known
    const found: DeviceAllocation[] = []
    for (const { name, fault, offers } of this.stock.pools) {
      if (fault && alternative.allocationMode === 'All') {
        const who = `claim ${keyOf(alternative.claim)}, request ${alternative.name}`
        throw new AllocationError(`${who}: asks for all devices, but resource pool ${name} is currently ${fault}`)
      }
      for (const offer of fault ? [] : offers) {
        if (!isAvailableOnNode(offer.reach, this.node) || !selects(alternative, offer, this.#spend)) continue
        const share = consumedCapacity(offer.device, alternative.capacity)
        if (!share) continue
        if (!offer.device.allowMultipleAllocations) found.push({ alternative, offer })
        // Shared ones that are used up do not count among "all".
        else if (
          alternative.allocationMode !== 'All' ||
          alternative.adminAccess ||
          this.stock.allocatedState.hasRoom(offer, share)
        )
          found.push({ alternative, offer, share })
      }
    }
    this.#candidates.set(alternative, found)
    return found
  }

  #freeFor(alternative: RequestAlternative): DeviceAllocation[] {
    return this.#candidatesOf(alternative).filter((grant) => this.#fits(grant))
  }

  /** Satisfies this request and all later ones. */
  #meet(request: number): DeviceAllocation[] | undefined {
    if (request === this.requests.length) return [...this.#grants]
    if (this.#grants.length >= maxOfPod) throw new AllocationError(`a pod can have ${maxOfPod} devices at most`)
    for (const alternative of this.requests[request]!) {
      const count = this.#countOf(alternative)
      if (count + this.#grants.filter((grant) => grant.alternative.claim === alternative.claim).length > maxOfClaim)
        continue
      const found = this.#choose(request, this.#freeFor(alternative), 0, count)
      if (found) return found
    }
    return undefined
  }

  #choose(
    request: number,
    candidates: DeviceAllocation[],
    from: number,
    missing: number,
  ): DeviceAllocation[] | undefined {
    if (missing === 0) return this.#meet(request + 1)
    for (let i = from; i + missing <= candidates.length; i++) {
      const grant = candidates[i]!
      if (!this.#fits(grant)) continue
      this.#grants.push(grant)
      this.stock.allocatedState.book(grant.offer, grant.share, 1)
      try {
        const found = this.#choose(request, candidates, i + 1, missing - 1)
        if (found) return found
      } finally {
        this.stock.allocatedState.book(grant.offer, grant.share, -1)
        this.#grants.pop()
      }
    }
    return undefined
  }

  /** Whether the device fits beside existing allocations and the choices so far. */
  #fits(grant: DeviceAllocation): boolean {
    const { alternative, offer, share } = grant
    const { constraints = [] } = alternative.claim.spec.devices!
    this.#spend(1 + (constraints.length * this.#grants.length) / 4)
    if (untoleratedTaint(offer.device.taints ?? [], alternative.tolerations)) return false
    const ofClaim = this.#grants.filter((other) => other.alternative.claim === alternative.claim)
    const hasRoom = alternative.adminAccess
      ? share !== undefined || ofClaim.every((other) => other.offer !== offer)
      : this.stock.allocatedState.hasRoom(offer, share)
    return hasRoom && constraints.every((constraint) => obeys(constraint, grant, ofClaim))
  }
}

function obeys(
  { requests, matchAttribute, distinctAttribute }: DeviceConstraint,
  grant: DeviceAllocation,
  others: DeviceAllocation[],
): boolean {
  if (!appliesToRequest(requests, grant.alternative)) return true
  const name = matchAttribute ?? distinctAttribute ?? ''
  const own = attributeOf(grant.offer, name)
  const agrees = ({ offer }: DeviceAllocation) =>
    Bun.deepEquals(own, attributeOf(offer, name)) === (matchAttribute !== undefined)
  return own !== undefined && others.every((other) => !appliesToRequest(requests, other.alternative) || agrees(other))
}

/** A driver may leave its own domain out. */
function attributeOf({ driver, device: { attributes = {} } }: PoolDevice, name: string) {
  const short = name.startsWith(`${driver}/`) ? name.slice(driver.length + 1) : name
  return attributes[name] ?? (Object.hasOwn(attributes, short) ? attributes[short] : undefined)
}
