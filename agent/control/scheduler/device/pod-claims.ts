import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ResourceClaim } from '../../../../api/schema/generated/types/resource-v1.ts'
import { isExtendedClaim, isReservedFor, podClaimName } from '../../../../api/schema/resource-claims.ts'
import { isControlledBy, isDeleting, keyFor, keyOf, nameOf, namespaceOf } from '../../object/meta.ts'
import { matchesNodeSelector } from '../../object/node-selector.ts'
import type { NodeInfo } from '../model/node-info.ts'
import { type DeviceAllocation, type DeviceInventory, findDevices } from './allocator.ts'
import { attachmentOf } from './binding-conditions.ts'
import { type ExtendedClaim, extendedClaimOf } from './extended-claim.ts'
import {
  AllocationError,
  alternativesOf,
  type ClassLookup,
  type RequestAlternative,
  SelectorRuntimeError,
} from './request.ts'

const maxUsers = 256

/** Devices at one moment. */
export interface DeviceState {
  claim(key: string): ResourceClaim | undefined
  /** Whether devices were allocated for the claim that its status does not show yet. */
  isPromised(claim: ResourceClaim): boolean
  classOf: ClassLookup
  stock(): DeviceInventory
  nowMs: number
  /** For the search on one node. */
  maxSteps: number
}

/** What a pod would get on a node. */
export interface DeviceChoice {
  grants: DeviceAllocation[]
  extended?: ExtendedClaim
}

/** One pod's ResourceClaims and device requests, for one scheduling attempt. */
export class PodClaims {
  /** Why the pod fits no node. */
  readonly refusal: string | undefined
  readonly claims: ResourceClaim[] = []
  /** Claims whose allocated devices excluded an otherwise suitable node. */
  readonly hindering = new Set<ResourceClaim>()
  readonly #requests: RequestAlternative[][] = []
  readonly #choices = new Map<string, DeviceChoice | string>()
  /** Names of the nodes on which a selector failed. */
  readonly #fatalNodes = new Set<string>()

  /** @param classNames the DeviceClass of each of the pod's extended resources that has one */
  constructor(
    readonly pod: Pod,
    readonly classNames: ReadonlyMap<string, string>,
    readonly state: DeviceState,
  ) {
    this.refusal = orReason(() => this.#readClaims())
  }

  #readClaims(): string | undefined {
    const { pod, state } = this
    for (const entry of pod.spec?.resourceClaims ?? []) {
      const name = podClaimName(pod, entry)
      if (name === null) continue
      if (name === undefined) return `pod "${keyOf(pod)}": ResourceClaim not created yet`
      const key = keyFor(namespaceOf(pod), name)
      const claim = state.claim(key)
      if (!claim) return `could not find ResourceClaim "${key}"`
      if (isDeleting(claim)) return `resourceclaim "${nameOf(claim)}" is being deleted`
      // Quota counts such a claim against the pod that owns it.
      if (isExtendedClaim(claim)) return `ResourceClaim ${key} stands for the extended resources of a pod`
      if (entry.resourceClaimTemplateName && !isControlledBy(claim, pod)) {
        return `ResourceClaim ${key} was not created for pod ${keyOf(pod)} (pod is not owner)`
      }
      const { allocation, reservedFor = [] } = claim.status ?? {}
      if (reservedFor.length >= maxUsers && !isReservedFor(claim, pod)) return 'resourceclaim in use'
      if (!allocation && state.isPromised(claim)) return `resource claim ${key} is in the process of being allocated`
      if (this.claims.includes(claim)) continue
      this.claims.push(claim)
      if (!allocation) this.#requests.push(...alternativesOf(claim, state.classOf))
    }
    return undefined
  }

  /** A node that advertises the resource itself, e.g. through a device plugin, also allocates it itself. */
  isClaimed(resource: string, { allocatable }: NodeInfo): boolean {
    return this.classNames.has(resource) && !allocatable[resource]
  }

  /** Returns the reason as a string if the node does not fit. */
  on(node: NodeInfo): DeviceChoice | string {
    if (!this.#choices.has(node.name))
      this.#choices.set(
        node.name,
        orReason(
          () => this.#choose(node),
          () => this.#fatalNodes.add(node.name),
        ),
      )
    return this.#choices.get(node.name)!
  }

  /** Whether the refusal that `on` returned for this node ends the attempt on all nodes. */
  isFatalOn(node: NodeInfo): boolean {
    return this.#fatalNodes.has(node.name)
  }

  #choose(info: NodeInfo): DeviceChoice | string {
    const { state } = this
    const useless = this.claims.filter((claim) => {
      const selector = claim.status?.allocation?.nodeSelector
      if (selector && !matchesNodeSelector(selector, info.node)) return true
      return ['failed', 'timeout'].includes(attachmentOf(claim, state.nowMs))
    })
    for (const claim of useless) this.hindering.add(claim)
    if (useless.length > 0) return 'resourceclaim not available on the node'
    const claimed = new Map([...this.classNames].filter(([resource]) => this.isClaimed(resource, info)))
    const extended = claimed.size > 0 ? extendedClaimOf(this.pod, claimed) : undefined
    const requests = [...this.#requests, ...(extended ? alternativesOf(extended.claim, state.classOf) : [])]
    const grants = findDevices(requests, info.node, state.stock(), state.maxSteps)
    return grants ? { grants, extended } : 'cannot allocate all claims'
  }
}

function orReason<T>(judge: () => T, selectorFailed?: () => void): T | string {
  try {
    return judge()
  } catch (error) {
    if (error instanceof SelectorRuntimeError) selectorFailed?.()
    if (error instanceof AllocationError) return error.message
    throw error
  }
}
