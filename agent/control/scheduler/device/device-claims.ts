import type { Informer } from '../../../../api/client/informer.ts'
import { timestamp } from '../../../../api/object/time.ts'
import {
  deviceclasses,
  devicetaintrules,
  resourceclaims,
  resourceslices,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type {
  DeviceClass,
  DeviceTaintRule,
  ResourceClaim,
  ResourceSlice,
} from '../../../../api/schema/generated/types/resource-v1.ts'
import { isExtendedClaim } from '../../../../api/schema/resource-claims.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { isControlledBy, namespaceOf, uidOf } from '../../object/meta.ts'
import type { NodeInfo, PodInfo } from '../model/node-info.ts'
import { AllocatedState } from './allocated-state.ts'
import { allocationOf } from './allocation.ts'
import type { DeviceInventory } from './allocator.ts'
import { ClaimWriter, type Reservation } from './claim-writer.ts'
import { classOfResource } from './extended-claim.ts'
import { type DeviceChoice, PodClaims } from './pod-claims.ts'
import { type Pool, poolsOf } from './pools.ts'

/** Of the search for one pod, shared among the nodes: some tens of milliseconds. */
const maxSteps = 50_000
const leastStepsOfNode = 2500

/**
 * The scheduler's side of Dynamic Resource Allocation: tracks devices and in-flight allocations, and writes them to
 * ResourceClaims.
 */
export class DeviceClaims {
  readonly #context: ControlContext
  readonly #claims: Informer<ResourceClaim>
  readonly #classes: Informer<DeviceClass>
  readonly #slices: Informer<ResourceSlice>
  readonly #rules: Informer<DeviceTaintRule>
  readonly #writer: ClaimWriter
  readonly #changed: () => void
  /** Chosen, and perhaps not shown by the informer yet. */
  readonly #promised = new Set<Reservation>()
  #pools: Pool[] | undefined
  #stock: DeviceInventory | undefined
  /** Of the pod that is being placed: filter, score and preemption all ask. */
  #needs: PodClaims | undefined

  /** @param changed called when pods that wait for devices may have better luck */
  constructor(context: ControlContext, signal: AbortSignal, changed: () => void) {
    this.#context = context
    this.#claims = context.informers.of(resourceclaims)
    this.#classes = context.informers.of(deviceclasses)
    this.#slices = context.informers.of(resourceslices)
    this.#rules = context.informers.of(devicetaintrules)
    this.#writer = new ClaimWriter(context, signal)
    this.#changed = () => {
      this.#stock = undefined
      changed()
    }
  }

  async start(): Promise<void> {
    const always = (handle: () => void) => ({ added: handle, updated: handle, deleted: handle })
    await Promise.all([this.#claims.synced(), this.#classes.synced(), this.#slices.synced(), this.#rules.synced()])
    this.#claims.addHandler(always(this.#changed))
    this.#classes.addHandler(always(this.#changed))
    const ofPools = always(() => {
      this.#pools = undefined
      this.#changed()
    })
    this.#slices.addHandler(ofPools)
    this.#rules.addHandler(ofPools)
  }

  /** Begins an attempt to place a pod. */
  consider({ pod, request: { amounts } }: PodInfo, nodeCount: number): void {
    const classNames = new Map<string, string>()
    for (const resource in amounts) {
      const found = resource.includes('/') && amounts[resource] && classOfResource(resource, this.#classes.list())
      if (found) classNames.set(resource, found.metadata!.name!)
    }
    this.#needs = undefined
    if (classNames.size === 0 && !pod.spec?.resourceClaims?.length) return
    this.#needs = new PodClaims(pod, classNames, {
      claim: (key) => this.#claims.get(key),
      isPromised: (claim) => [...this.#promised].some((one) => uidOf(one.claim) === uidOf(claim)),
      classOf: (name) => this.#classes.get(name),
      stock: () => this.#takeStock(),
      nowMs: this.#context.clock.nowMs(),
      maxSteps: Math.max(leastStepsOfNode, maxSteps / nodeCount),
    })
  }

  needsOf({ pod }: PodInfo): PodClaims | undefined {
    return this.#needs?.pod === pod ? this.#needs : undefined
  }

  #takeStock(): DeviceInventory {
    if (this.#stock) return this.#stock
    this.#pools ??= poolsOf(this.#slices.list(), this.#rules.list())
    const shown = new Map(this.#claims.list().map((claim) => [uidOf(claim), claim.status?.allocation]))
    const unseen = [...this.#promised].filter(({ claim }) => !shown.get(uidOf(claim)))
    const allocations = [...shown.values(), ...unseen.map(({ allocation }) => allocation)]
    const allocatedState = new AllocatedState(
      this.#pools,
      allocations.flatMap((allocation) => allocation?.devices?.results ?? []),
    )
    this.#stock = { pools: this.#pools, allocatedState }
    return this.#stock
  }

  /** Keeps the pod's devices from others at once, and writes that down; resolves when it may be bound. Undefined: it has none. */
  reserve(info: PodInfo, node: NodeInfo): Promise<void> | undefined {
    const needs = this.needsOf(info)
    if (!needs) return undefined
    const { grants, extended } = needs.on(node) as DeviceChoice
    const allocationTimestamp = timestamp(this.#context.clock.nowMs())
    const reservations = [...needs.claims.map((claim) => ({ claim })), ...(extended ? [extended] : [])].map(
      (one): Reservation => {
        if (one.claim.status?.allocation) return one
        const allocation = allocationOf(one.claim, grants, node.name, () => crypto.randomUUID())
        return { ...one, allocation: { ...allocation, allocationTimestamp } }
      },
    )
    for (const reservation of reservations) if (reservation.allocation) this.#promised.add(reservation)
    this.#stock = undefined
    return this.#write(info.pod, reservations, node.name)
  }

  async #write(pod: Pod, reservations: Reservation[], nodeName: string): Promise<void> {
    try {
      await this.#writer.removeExtended(pod, this.#leftOf(pod))
      for (const reservation of reservations) await this.#writer.reserve(pod, reservation)
    } finally {
      await this.#writer.untilShown(reservations)
      for (const reservation of reservations) this.#promised.delete(reservation)
      this.#changed()
    }
    await this.#writer.untilAttached(pod, reservations, nodeName)
  }

  /** For a pod that fits nowhere: devices that an earlier attempt chose, and that nobody else uses, are chosen anew. */
  async giveBack(info: PodInfo): Promise<void> {
    const needs = this.needsOf(info)
    if (!needs) return
    await this.#writer.removeExtended(info.pod, this.#leftOf(info.pod))
    for (const claim of needs.hindering) await this.#writer.leave(info.pod, claim)
  }

  /** Claims for extended resources, of an attempt that did not come to its end. */
  #leftOf(pod: Pod): ResourceClaim[] {
    return this.#claims.list(namespaceOf(pod)).filter((claim) => isExtendedClaim(claim) && isControlledBy(claim, pod))
  }
}
