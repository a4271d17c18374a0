import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { type Authorizer, isAdministrator } from '../../auth/authorizer.ts'
import { ApiError } from '../../object/api-error.ts'
import type { NamespaceSize, PlainItems } from '../../resource/cache/plain-items.ts'
import type { WriteContext } from '../../resource/definition.ts'
import type { Registry, WriteGrowth } from '../../resource/registry.ts'
import { nodes } from '../../schema/generated/resources.ts'
import type { Node } from '../../schema/generated/types/core-v1.ts'
import { reportedMs } from './memory-gate.ts'
import { ObjectShares, smallWriteBytes } from './object-shares.ts'
import { deleteOldEvents } from './old-events.ts'
import { type PeerBudget, smallestPeer } from './smallest-peer.ts'

/** Objects may be incompressible, and a site's branch holds all of them uncompressed, so they may take only this share of its budget. */
const objectsShare = 0.5
/** Parts of the limit: the objects' size is reported from the first on, until it falls below the second. */
const [nearPart, clearPart] = [0.8, 0.75]
/** Old Events are deleted from the first part on, down to the second. */
const [eventsGoPart, eventsStayPart] = [0.9, 0.85]
/** No peer has too little memory for this, so a small cluster never reads its Nodes. */
const alwaysFitsBytes = 16 * 2 ** 20
const peersReadMs = 10_000
/** Between two searches for Events that find none. */
const eventsPauseMs = 1000

/** The uncompressed size of all objects, and the limit for it. */
export interface ObjectsSize {
  bytes: number
  limitBytes: number
  largest: NamespaceSize
  /** The peer whose memory sets the limit, if it has less than this node. */
  smallestNode?: string
}

export interface ObjectLimitOptions {
  registry: Registry
  authorizer: Authorizer
  /** Of this node. */
  budgetBytes: number
  clock: Pick<Clock, 'monotonicMs'>
  log: Pick<Logger, 'warn'>
}

const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`

/** Keeps the objects small enough for every full peer to start with them, at the cost of the namespaces that have most. */
export class ObjectLimit {
  readonly #options: ObjectLimitOptions
  readonly #objects: PlainItems
  readonly #shares: ObjectShares
  #peer: { smallest: PeerBudget | undefined; atMs: number } | undefined
  #isNearLimit = false
  #refusedMs: number | undefined
  #nextEventsMs = 0

  constructor(options: ObjectLimitOptions) {
    this.#options = options
    this.#objects = options.registry.cache.plainItems
    this.#shares = new ObjectShares(this.#objects)
  }

  /**
   * Throws ApiError 429 if the objects have no room for this write. It judges the stored result, because a Lease can be
   * large too, and a short patch can copy much.
   */
  admit({ user, isTrusted, isMerge }: WriteContext, growth: WriteGrowth): void {
    const { totalBytes } = this.#objects
    if (growth.bytes <= 0) return
    const limitBytes = this.#limitBytes()
    if (totalBytes <= limitBytes * eventsGoPart) {
      this.#shares.reset()
      return
    }
    void this.#deleteEvents()
    if (totalBytes <= limitBytes || user.groups.includes('system:nodes')) return
    // A site has accepted a merged write already. The number of objects bounds what their statuses add.
    if (isTrusted && (isMerge || growth.isStatus || (growth.isUpdate && growth.bytes <= smallWriteBytes))) return
    const { authorizer, clock } = this.#options
    const writer = isTrusted ? 'controller' : isAdministrator(authorizer, user) ? 'administrator' : 'client'
    if (this.#shares.allows({ ...growth, writer }, limitBytes)) return
    this.#refusedMs = clock.monotonicMs()
    const { namespace } = growth
    const own = `${namespace ? `the namespace ${namespace} has` : 'the cluster-scoped objects have'} ${mebibytes(this.#objects.namespaceBytes.get(namespace) ?? 0)}`
    const cause = `the cluster's objects take ${mebibytes(totalBytes)}, more than half of the smallest memory budget of ${mebibytes(limitBytes / objectsShare)}, and ${own}`
    // Without Retry-After, because waiting does not help, and kubectl would retry silently.
    throw new ApiError(429, 'TooManyRequests', `${cause}: delete objects, or give the nodes more memory`)
  }

  /** The budget in bytes, from a rejected write until there is room again. */
  exhaustedBudget(): number | undefined {
    if (this.#refusedMs === undefined) return undefined
    const limitBytes = this.#limitBytes()
    const isRecent = this.#options.clock.monotonicMs() - this.#refusedMs < reportedMs
    if (isRecent || this.#objects.totalBytes > limitBytes) return limitBytes / objectsShare
    this.#refusedMs = undefined
    return undefined
  }

  nearLimit(): ObjectsSize | undefined {
    const [{ totalBytes: bytes }, limitBytes] = [this.#objects, this.#limitBytes()]
    this.#isNearLimit = bytes > limitBytes * (this.#isNearLimit ? clearPart : nearPart)
    if (!this.#isNearLimit) return undefined
    const smallestNode = limitBytes < this.#options.budgetBytes * objectsShare ? this.#peer?.smallest?.node : undefined
    return { bytes, limitBytes, largest: this.#objects.largestNamespace(), smallestNode }
  }

  #limitBytes(): number {
    const { registry, clock, budgetBytes } = this.#options
    if (this.#objects.totalBytes <= alwaysFitsBytes) return budgetBytes * objectsShare
    const nowMs = clock.monotonicMs()
    if (this.#peer === undefined || nowMs - this.#peer.atMs >= peersReadMs)
      this.#peer = { smallest: smallestPeer(registry.view().list(nodes) as Node[]), atMs: nowMs }
    return Math.min(budgetBytes, this.#peer.smallest?.budgetBytes ?? budgetBytes) * objectsShare
  }

  async #deleteEvents(): Promise<void> {
    const { registry, clock, log } = this.#options
    if (clock.monotonicMs() < this.#nextEventsMs) return
    this.#nextEventsMs = Number.POSITIVE_INFINITY
    const limitBytes = this.#limitBytes()
    const neededBytes = () => this.#objects.totalBytes - limitBytes * eventsStayPart
    let pauseMs = 0
    try {
      // Each namespace keeps its newest Events, which explain the rejections.
      while (neededBytes() > 0 && pauseMs === 0)
        if (!(await deleteOldEvents(registry, neededBytes(), limitBytes / 200))) pauseMs = eventsPauseMs
    } catch (error) {
      pauseMs = 60 * eventsPauseMs
      log.warn('old Events were not deleted to make room', { error: (error as Error).message })
    }
    this.#nextEventsMs = clock.monotonicMs() + pauseMs
  }
}
