import type { Client } from '../../../api/client/client.ts'
import { isReason } from '../../../api/object/api-error.ts'
import { derivedRenewalAnnotation, maxPauseMs, nodeLeaseNamespace } from '../../../api/object/node-lease.ts'
import { microTimestamp } from '../../../api/object/time.ts'
import { leases, nodes } from '../../../api/schema/generated/resources.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { pulseMs } from '../../../mesh/clock/mesh-timing.ts'

interface NodeLeaseOptions {
  client: Client
  nodeName: string
  clock: Clock
  /** An edge node does not see renewals. Its writes take the same path as its heartbeats, so it leaves them to the leader. */
  isEdge?: boolean
  /** Whether the leader counts this node as alive, but has paused the renewal of Leases. */
  isRenewalPaused?: () => boolean
}

const leaseSeconds = 40
/** The leader renews the Lease every 30 s. A renewal that misses its pulse arrives 15 s later. */
const leaderPatienceMs = 3 * pulseMs - 1000
/** The interval of the node's own renewals, while the leader does not hear it. */
const ownIntervalMs = 34_000
const annotations = { [derivedRenewalAnnotation]: 'true' }

/** Creates this node's Lease, and renews it if the leader does not. */
export class NodeLease {
  readonly #options: NodeLeaseOptions
  /** The last `renewTime` seen, and the monotonic time at which this node renews the Lease if it is still the same. */
  #last: { renewTime: string | undefined; dueMs: number } | undefined

  constructor(options: NodeLeaseOptions) {
    this.#options = options
  }

  /** Call it every few seconds. Any change of `renewTime` counts as a renewal, so clocks are never compared. */
  async keep(): Promise<void> {
    try {
      await this.#renewIfDue()
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
      await this.#create()
    }
  }

  async #renewIfDue(): Promise<void> {
    const { client, nodeName, clock, isEdge } = this.#options
    const resource = client.resource(leases, nodeLeaseNamespace)
    const { metadata, spec } = await resource.get(nodeName, { resourceVersion: '0' })
    const nowMs = clock.monotonicMs()
    // The first read is not a renewal, because its age is unknown.
    if (this.#last !== undefined && this.#last.renewTime !== spec?.renewTime) {
      this.#last = { renewTime: spec?.renewTime, dueMs: nowMs + leaderPatienceMs }
    }
    const isAnnotated = metadata?.annotations?.[derivedRenewalAnnotation] === 'true'
    if (isAnnotated && isEdge) return
    const pauseMs = this.#options.isRenewalPaused?.() ? maxPauseMs : 0
    if (isAnnotated && this.#last !== undefined && nowMs < this.#last.dueMs + pauseMs) return
    const renewTime = microTimestamp(clock.nowMs())
    this.#last = { renewTime, dueMs: nowMs + ownIntervalMs }
    // With the resourceVersion, this write cannot replace a later renewal by the leader.
    const patch = {
      metadata: { annotations, resourceVersion: isEdge ? undefined : metadata?.resourceVersion },
      spec: { renewTime, holderIdentity: nodeName },
    }
    await resource.patch(nodeName, patch, { type: 'merge' })
  }

  async #create(): Promise<void> {
    const { client, nodeName, clock } = this.#options
    const node = await client.resource(nodes).get(nodeName)
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid: node.metadata!.uid! }]
    const renewTime = microTimestamp(clock.nowMs())
    await client.resource(leases, nodeLeaseNamespace).create({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: nodeName, namespace: nodeLeaseNamespace, annotations, ownerReferences },
      spec: { holderIdentity: nodeName, leaseDurationSeconds: leaseSeconds, renewTime },
    })
    this.#last = { renewTime, dueMs: clock.monotonicMs() + leaderPatienceMs }
  }
}
