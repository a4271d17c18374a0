import type { Client } from '../../../api/client/client.ts'
import type { BranchState } from '../../../api/client/site-switch.ts'
import { isReason } from '../../../api/object/api-error.ts'
import { memoryLimitAnnotation } from '../../../api/object/capabilities.ts'
import { isEqualJson } from '../../../api/object/json-value.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { ContainerImage, Node, NodeStatus } from '../../../api/schema/generated/types/core-v1.ts'
import { nextBackoffMs } from '../../../mesh/clock/backoff.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import { StopSignal } from '../../../mesh/concurrency/stop-signal.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { memoryLimitBytes } from '../../../mesh/thread/memory-budget.ts'
import type { HealthFailure } from '../../framework/health.ts'
import type { PressureCondition } from '../model/eviction-thresholds.ts'
import { healthCondition } from './health-condition.ts'
import { type LabelsAndTaints, withLabelsAndTaints } from './labels-and-taints.ts'
import { maxListedImages } from './listed-images.ts'
import { NodeLease } from './node-lease.ts'
import { clockCondition, type MachineInfo, newNode, nodeConditions, nodeLabels, type Readiness } from './node-object.ts'
import { rookAnnotationPatch } from './rook-address.ts'

export interface RegistrationOptions {
  client: Client
  branch?: BranchState
  nodeName: string
  facts: MachineInfo
  podCidr: string
  secondary?: () => { podCidr: string } | undefined
  isEdge?: boolean
  /** Absent on an edge node, which may not label or taint itself. */
  configured?: LabelsAndTaints
  kubeletPort?: number
  clock: Clock
  /** How far the machine's clock is ahead of cluster time; undefined where it is not known. */
  clockSkewMs?: () => number | undefined
  log: Logger
  /** Called every few seconds: tells the leader over the mesh that this worker lives, upon which it renews the Lease. */
  live?: () => void
  /** Whether the leader counts this node as alive, but has paused the renewal of Leases. */
  isRenewalPaused?: () => boolean
  /** Asked before each status. */
  readiness(): Promise<Readiness>
  /** Health checks that fail on this node; absent where none are run. */
  failures?(): readonly HealthFailure[]
  images(): Promise<ContainerImage[]>
  /** What the node is short of. */
  pressure(): readonly PressureCondition[]
  /** What it has and can do, as a patch of the status that it has told so far. */
  offer(told: NodeStatus | undefined): object
}

const statusIntervalMs = 10_000
/** How often a status that somebody else has changed is written again. */
const repairIntervalMs = 300_000
/** How often an unchanged status is written, to refresh `lastHeartbeatTime`. Every site receives every such write. */
const reportIntervalMs = 12 * 3600_000
const lifeIntervalMs = 5000

/** Keeps this node's Node object and Lease. */
export class NodeRegistration {
  readonly #options: RegistrationOptions
  #stopped = false
  #lastWritten = ''
  #lastWrittenMs = Number.NEGATIVE_INFINITY
  #lastStatus: NodeStatus | undefined
  readonly #stopping = new StopSignal()
  /** One status at a time, so that an older one is never the last. */
  readonly #turn = new Semaphore(1)
  #isRefreshing = false
  #loops: Promise<void>[] = []

  constructor(options: RegistrationOptions) {
    this.#options = options
    options.branch?.onSwitch(() => {
      if (this.#stopped) return
      // The controllers of the other store wait for this node's status.
      this.#lastWritten = ''
      options.live?.()
      this.refresh()
    })
  }

  /** Resolves once the node is registered, however long the API takes. */
  async start(): Promise<void> {
    const backoff = { firstMs: 100, maxMs: 5000 }
    for (let delayMs = backoff.firstMs; !this.#stopped; delayMs = nextBackoffMs(backoff, delayMs)) {
      try {
        await this.#register()
        await this.#writeStatus()
        break
      } catch (error) {
        this.#options.log.warn('node not registered, trying again', { error: String(error) })
        await Bun.sleep(delayMs)
      }
    }
    const lease = new NodeLease(this.#options)
    this.#loops = [
      this.#repeat(statusIntervalMs, () => this.#turn.run(() => this.#writeStatus())),
      this.#repeat(lifeIntervalMs, () => {
        this.#options.live?.()
        return lease.keep()
      }),
    ]
  }

  /** Writes the status now rather than at its time. */
  refresh(): void {
    if (this.#isRefreshing || this.#stopped || this.#loops.length === 0) return
    this.#isRefreshing = true
    const write = () => {
      this.#isRefreshing = false
      return this.#writeStatus()
    }
    this.#turn
      .run(write)
      .catch((error: unknown) => this.#options.log.debug('node not updated', { error: String(error) }))
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#stopping.trigger()
    await Promise.all(this.#loops)
  }

  async #repeat(intervalMs: number, task: () => Promise<void>): Promise<void> {
    while (!this.#stopped) {
      try {
        await task()
      } catch (error) {
        this.#options.log.debug('node not updated', { error: String(error) })
      }
      let timer: ReturnType<typeof setTimeout> | undefined
      const interval = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, msUntilNextTick(intervalMs))
      })
      await this.#stopping.race(interval)
      clearTimeout(timer)
    }
  }

  get #podCidrs(): string[] {
    return [this.#options.podCidr, this.#options.secondary?.()?.podCidr ?? []].flat()
  }

  async #register(): Promise<void> {
    const { client, nodeName, facts, podCidr, branch, configured, log } = this.#options
    const resource = client.resource(nodes)
    const annotations =
      configured && !branch?.isOnBranch ? { [memoryLimitAnnotation]: String(memoryLimitBytes()) } : undefined
    try {
      const node = await resource.get(nodeName, branch?.isOnBranch ? { resourceVersion: '0' } : {})
      const changed = configured && !branch?.isOnBranch && withLabelsAndTaints(node, configured)
      if (changed) await resource.update(changed)
      const labels = nodeLabels(facts)
      const patch: Record<string, unknown> = {}
      if (Object.entries(labels).some(([key, value]) => node.metadata?.labels?.[key] !== value))
        patch.metadata = { labels }
      if (annotations && node.metadata?.annotations?.[memoryLimitAnnotation] !== annotations[memoryLimitAnnotation])
        patch.metadata = { labels, annotations }
      const before = node.spec?.podCIDR
      if (!isEqualJson(node.spec?.podCIDRs, this.#podCidrs)) patch.spec = { podCIDR: podCidr, podCIDRs: this.#podCidrs }
      if (before && before !== podCidr) log.info('the pod range of this node has changed', { before, now: podCidr })
      if (Object.keys(patch).length > 0) await resource.patch(nodeName, patch, { type: 'merge' })
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
      const node = newNode(nodeName, facts, this.#podCidrs)
      if (annotations)
        node.metadata = { ...node.metadata, annotations: { ...node.metadata?.annotations, ...annotations } }
      await resource.create(withLabelsAndTaints(node, configured ?? {}) ?? node)
    }
  }

  async #writeStatus(): Promise<void> {
    const { client, nodeName, facts, clock, kubeletPort, readiness } = this.#options
    const resource = client.resource(nodes)
    let node: Node
    try {
      node = await resource.get(nodeName, { resourceVersion: '0' })
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
      await this.#register()
      node = await resource.get(nodeName)
    }
    // Somebody may have created the Node anew from an old copy, or the cluster has gained IPv6.
    if (!isEqualJson(node.spec?.podCIDRs, this.#podCidrs)) await this.#register()
    const state = await readiness()
    const failures = this.#options.failures?.()
    const images = (await this.#options.images()).slice(0, maxListedImages)
    const skewMs = this.#options.clockSkewMs?.()
    const pressure = this.#options.pressure()
    const offer = this.#options.offer(node.status)
    const essence = JSON.stringify([
      offer,
      state,
      failures,
      pressure,
      images,
      facts,
      node.metadata?.uid,
      clockCondition(skewMs).isSkewed,
    ])
    const nowMs = clock.nowMs()
    const ageMs = clock.monotonicMs() - this.#lastWrittenMs
    const isDue =
      ageMs >= reportIntervalMs || (ageMs >= repairIntervalMs && !isEqualJson(node.status, this.#lastStatus))
    const ready = node.status?.conditions?.find(({ type }) => type === 'Ready')
    const isTrue = ready?.status === (state.ready ? 'True' : 'False')
    if (essence === this.#lastWritten && isTrue && !isDue) return
    const known = node.status?.conditions ?? []
    const health = failures === undefined ? [] : [healthCondition(known, failures, nowMs)]
    const status: NodeStatus = {
      conditions: [...health, ...nodeConditions(known, state, nowMs, skewMs, pressure)],
      addresses: facts.addresses,
      images,
      daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort ?? 10250 } },
    }
    // Addresses are merged by their type, so that several of one type need the whole list to be replaced.
    const addresses = [...status.addresses!, { $patch: 'replace' }]
    // The leader holds a status back for a second, unless it has a cause: pods wait for this one.
    const cause = this.#lastWritten === '' || !isTrue ? node.metadata?.resourceVersion : undefined
    // An edge node may not set this annotation.
    const annotations = this.#options.isEdge ? undefined : rookAnnotationPatch(node, status.addresses!)
    const written = await resource.patch(
      nodeName,
      { ...(annotations && { metadata: { annotations } }), status: { ...status, ...offer, addresses } },
      { type: 'strategic', cause },
      'status',
    )
    this.#lastWritten = essence
    this.#lastWrittenMs = clock.monotonicMs()
    this.#lastStatus = written.status
  }
}
