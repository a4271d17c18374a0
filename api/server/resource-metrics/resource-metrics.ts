import type { Clock } from '../../../mesh/clock/clock.ts'
import type { ApiObject } from '../../object/object.ts'
import type { ResourceRef } from '../../object/resource-ref.ts'
import { notFound } from '../../object/status.ts'
import { timestamp } from '../../object/time.ts'
import type { Item } from '../../resource/cache/item.ts'
import type { ComputedObjects } from '../../resource/computed-objects.ts'
import { selected } from '../../resource/read/selected.ts'
import type { Registry } from '../../resource/registry.ts'
import { ItemFilter, type Selection } from '../../resource/selection/filter.ts'
import type { Yielder } from '../../resource/yielder.ts'
import { formatDuration } from '../../schema/form.ts'
import { nodes, pods } from '../../schema/generated/resources.ts'
import type { Pod } from '../../schema/generated/types/core-v1.ts'
import type { NodeMetrics, PodMetrics } from '../../schema/generated/types/metrics-v1beta1.ts'
import { nodemetrics, podmetrics } from '../../schema/metrics-resources.ts'
import { formatQuantity } from '../../schema/quantity.ts'
import { apiVersionOf } from '../../schema/resource.ts'
import type { PodStreams, Usage, Window } from '../pod/pod-streams.ts'
import { ClusterUsage } from './cluster-usage.ts'

/**
 * Serves metrics.k8s.io from what the nodes measure. No APIService tells of it, so that metrics-server can bring its own:
 * that one goes first while it is there.
 */
export function serveResourceMetrics(registry: Registry, podStreams: PodStreams, clock: Clock): void {
  const usage = new ClusterUsage(podStreams, clock)
  const facts = { singular: '', shortNames: [], categories: [], verbs: ['get', 'list'], subresources: [] }
  registry.define({ ...nodemetrics, ...facts, made: new Measured(registry, nodes, nodemetrics, nodesOf(usage, clock)) })
  registry.define({ ...podmetrics, ...facts, made: new Measured(registry, pods, podmetrics, podsOf(usage, clock)) })
}

interface Source {
  /** Takes what is needed of an object: parsing thousands anew for each request would take longer than all the rest. */
  learn?(item: Item): void
  refresh(items: readonly Item[]): Promise<void>
  /** Undefined where nothing was measured. */
  read(item: Item): NodeMetrics | PodMetrics | undefined
}

/** Then others have the thread, if they wait. */
const [learntInARow, learningUs] = [64, 1000]

/** One object for each of those that were measured. */
class Measured implements ComputedObjects {
  readonly #registry: Registry
  readonly #of: ResourceRef
  readonly #shown: ResourceRef
  readonly #source: Source

  constructor(registry: Registry, of: ResourceRef, shown: ResourceRef, source: Source) {
    this.#registry = registry
    this.#of = of
    this.#shown = shown
    this.#source = source
  }

  async get(namespace: string, name: string): Promise<ApiObject> {
    const item = this.#registry.peek(this.#registry.definitionOf(this.#of), namespace, name)
    if (!item) throw notFound(this.#of, name)
    await this.#source.refresh([item])
    const measured = this.#source.read(item)
    const { group, version, kind, namespaced } = this.#shown
    if (!measured)
      throw notFound({ group, kind, resource: kind.toLowerCase() }, namespaced ? `${namespace}/${name}` : name)
    return { kind, apiVersion: apiVersionOf(group, version), ...measured } as unknown as ApiObject
  }

  async list(selection: Selection, yielder?: Yielder): Promise<ApiObject[]> {
    const definition = this.#registry.definitionOf(this.#of)
    const filter = new ItemFilter(selection, { namespaced: this.#of.namespaced, strategy: {} })
    const items = this.#registry.cacheOf(definition).list(selection.namespace)
    const found = await selected(items, definition, filter, yielder)
    for (const [index, item] of found.entries()) {
      if (index > 0 && index % learntInARow === 0) await yielder?.proceed(learningUs)
      this.#source.learn?.(item)
    }
    await this.#source.refresh(found)
    return found.flatMap((item) => (this.#source.read(item) as unknown as ApiObject | undefined) ?? [])
  }
}

function nodesOf(usage: ClusterUsage, clock: Clock): Source {
  return {
    refresh: (items) => usage.refresh(items.map(({ name }) => name)),
    read(item) {
      const node = usage.node(item.name)
      return (
        node && {
          metadata: metadataOf(item, item.object.metadata.labels, clock),
          ...windowOf(node),
          usage: amountsOf(node),
        }
      )
    },
  }
}

interface PodFacts {
  uid: string
  /** '' for one that is not scheduled, or has ended. */
  nodeName: string
  labels: Record<string, string> | undefined
}

function podsOf(usage: ClusterUsage, clock: Clock): Source {
  // An item is another one whenever its object has changed.
  const known = new WeakMap<Item, PodFacts>()
  const factsOf = (item: Item): PodFacts => {
    let facts = known.get(item)
    if (!facts) {
      const { metadata, spec, status } = item.object as unknown as Pod
      const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed'
      const nodeName = hasEnded ? '' : (spec?.nodeName ?? '')
      facts = { uid: metadata?.uid ?? '', nodeName, labels: metadata?.labels }
      known.set(item, facts)
    }
    return facts
  }
  return {
    learn: factsOf,
    refresh: (items) => usage.refresh(items.map((item) => factsOf(item).nodeName).filter((name) => name !== '')),
    read(item) {
      const { uid, nodeName, labels } = factsOf(item)
      const pod = usage.pod(nodeName, uid)
      if (!pod) return undefined
      const containers = pod.containers.map((one) => ({ name: one.name, usage: amountsOf(one) }))
      return { metadata: metadataOf(item, labels, clock), ...windowOf(pod), containers }
    },
  }
}

/** Made when it is asked for, as metrics-server says too. */
function metadataOf(
  { namespace, name }: Item,
  labels: Record<string, string> | undefined,
  clock: Clock,
): PodMetrics['metadata'] {
  const creationTimestamp = timestamp(clock.nowMs())
  return { name, ...(namespace !== '' && { namespace }), creationTimestamp, ...(labels && { labels }) }
}

const windowOf = ({ endMs, windowMs }: Window) => ({
  timestamp: timestamp(endMs),
  window: formatDuration(Math.round(windowMs) * 1e6),
})

const amountsOf = ({ nanoCores, memoryBytes }: Usage) => ({
  cpu: formatQuantity({ nanos: BigInt(Math.round(nanoCores)), format: 'DecimalSI' }),
  memory: formatQuantity({ nanos: BigInt(Math.round(memoryBytes)) * 1_000_000_000n, format: 'BinarySI' }),
})
