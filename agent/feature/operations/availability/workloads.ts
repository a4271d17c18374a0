import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { workloadOf } from '../../../../api/object/health/workload-of.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { daemonsets, deployments, pods, statefulsets } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Change, RecordedSubject } from './record.ts'
import type { RecordFile } from './record-file.ts'
import { type PodFacts, plainCause, workloadState } from './workload-state.ts'

interface Workload extends KubernetesObject {
  metadata?: Pod['metadata']
  spec?: { replicas?: number }
  status?: { desiredNumberScheduled?: number }
}

export interface WorkloadFacts extends PodFacts {
  nowMs: number
  /** Whether this node records the workloads that have pods there. Without a node: those that have no scheduled pod. */
  observes(node?: string): boolean
  /** For a lost server. */
  heardMs(node: string): number
  namespaceUid(name: string): string | undefined
  diagnose(pods: readonly Pod[], kind: string, workload: KubernetesObject): string | undefined
}

/** A workload that is new, or was scaled to zero, has this long to become ready before it counts as down. */
export const startMs = 2 * 60_000
const maxSilentNodes = 3
const maxCauseLength = 160

/** Follows Deployments, StatefulSets and DaemonSets, and records their states. A key is `Kind NAMESPACE/NAME`. */
export class WorkloadObserver {
  readonly #pods: Informer<Pod>
  readonly #byKind = new Map<string, Informer<Workload>>()
  readonly #known = new Set<string>()
  readonly #changed = new Set<string>()
  /** For each workload that this node observes: the nodes of its pods, and those of them that served. */
  readonly #placed = new Map<string, { nodes: string[]; serving: string[] }>()
  readonly #startingUntilMs = new Map<string, number>()

  constructor(
    client: Client,
    private readonly file: RecordFile,
    private readonly wake: () => void,
    log: Logger,
  ) {
    const follow = <T extends KubernetesObject>(ref: ResourceRef<T>, keyOf: (object: T) => string | undefined) => {
      const informer = createInformer(client, ref, { isFrugal: true, log })
      const note = (object: T): void => this.#note(keyOf(object))
      informer.addHandler({
        metadataOnly: true,
        added: note,
        updated: (previous, object) => [previous, object].forEach(note),
        deleted: note,
      })
      return informer
    }
    this.#pods = follow(pods, workloadOf)
    this.#pods.addIndex('workload', (pod) => [workloadOf(pod) ?? []].flat(), { metadataOnly: true })
    for (const ref of [deployments, statefulsets, daemonsets] as ResourceRef<Workload>[])
      this.#byKind.set(
        ref.kind,
        follow(ref, ({ metadata }) => `${ref.kind} ${metadata!.namespace}/${metadata!.name}`),
      )
    // Some of these were deleted while the agent was stopped.
    for (const { subject } of file.record.tracks.values())
      if (subject?.type === 'workload') this.#note(`${subject.kind} ${subject.namespace}/${subject.name}`)
  }

  async synced(): Promise<void> {
    await Promise.all([this.#pods, ...this.#byKind.values()].map((informer) => informer.synced()))
  }

  /** Without a node, all workloads are judged again. */
  reconsider(node?: string): void {
    if (node === undefined) for (const key of this.#known) this.#changed.add(key)
    else for (const [key, { nodes }] of this.#placed) if (nodes.includes(node)) this.#changed.add(key)
  }

  /** Records what has changed. Returns the time at which a starting workload becomes late, or Infinity. */
  update(facts: WorkloadFacts): number {
    for (const [key, untilMs] of this.#startingUntilMs) if (untilMs <= facts.nowMs) this.#changed.add(key)
    for (const key of this.#changed) this.#judge(key, facts)
    this.#changed.clear()
    return Math.min(...this.#startingUntilMs.values())
  }

  stop(): void {
    for (const informer of [this.#pods, ...this.#byKind.values()]) informer.stop()
  }

  #note(key: string | undefined): void {
    if (key === undefined) return
    this.#known.add(key)
    this.#changed.add(key)
    this.wake()
  }

  #judge(key: string, facts: WorkloadFacts): void {
    const [kind = '', namespace = '', name = ''] = key.split(/[ /]/)
    const namespaceUid = facts.namespaceUid(namespace) ?? ''
    const subject: RecordedSubject = { type: 'workload', kind, namespace, namespaceUid, name }
    const id = `${namespaceUid} ${key}`
    const workload = this.#byKind.get(kind)?.get(`${namespace}/${name}`)
    if (workload === undefined) this.#known.delete(key)
    const change = this.#changeOf(key, namespaceUid ? workload : undefined, this.file.record.last(id), facts)
    this.file.set(id, subject, change)
  }

  #changeOf(key: string, workload: Workload | undefined, last: Change | undefined, facts: WorkloadFacts): Change {
    const { nowMs: atMs } = facts
    const [served = [], startingUntilMs] = [this.#placed.get(key)?.serving, this.#startingUntilMs.get(key)]
    this.#placed.delete(key)
    this.#startingUntilMs.delete(key)
    const wanted = workload?.spec?.replicas ?? workload?.status?.desiredNumberScheduled ?? 0
    if (workload === undefined || wanted === 0 || workload.metadata?.deletionTimestamp) return { atMs, state: 'idle' }
    const own = this.#pods
      .byIndex('workload', key)
      .filter(({ status }) => status?.phase !== 'Failed' && status?.phase !== 'Succeeded')
    const nodes = own.flatMap(({ spec }) => spec?.nodeName ?? [])
    const wasObserved = last !== undefined && last.state !== 'unknown'
    const isObserved = nodes.length > 0 ? nodes.some((node) => facts.observes(node)) : wasObserved || facts.observes()
    if (!isObserved) return { atMs, state: 'unknown' }
    const now = workloadState(own, facts)
    this.#placed.set(key, { nodes, serving: now.state === 'serving' ? now.nodes : [] })
    if (now.state !== 'down') return { atMs, state: now.state }

    const createdMs = Date.parse(workload.metadata?.creationTimestamp ?? '')
    const untilMs = last === undefined ? createdMs + startMs : last.state === 'idle' ? atMs + startMs : 0
    if ((startingUntilMs ?? untilMs) > atMs) {
      this.#startingUntilMs.set(key, startingUntilMs ?? untilMs)
      return { atMs, state: 'idle' }
    }
    if (now.nodes.length === 0) {
      const cause = facts.diagnose(own, key.split(' ')[0]!, workload)?.slice(0, maxCauseLength)
      return { atMs, state: 'down', cause: cause ?? plainCause(own) }
    }
    const hasLostItsServers = served.length > 0 && served.every((node) => now.nodes.includes(node))
    return {
      atMs: hasLostItsServers ? Math.max(...served.map(facts.heardMs)) : atMs,
      state: 'down',
      silentNodes: now.nodes.slice(0, maxSilentNodes),
    }
  }
}
