import { edgeReads } from '../auth/node/edge-rules.ts'
import { NodeGraph } from '../auth/node/node-graph.ts'
import { always, isOnNode, isOwnLease, isOwnName } from '../auth/node/node-rules.ts'
import type { ResourceCache } from '../resource/cache/cache.ts'
import { resourcePrefix } from '../resource/cache/key.ts'
import type { Registry } from '../resource/registry.ts'
import { networkpolicies } from '../schema/generated/resources.ts'
import { entryOf, grantsOf, groupResource, type Viewer } from './node-view.ts'
import type { Entry } from './protocol.ts'

/** What brings a node's replica to the state at `revision`. */
export interface Changes {
  revision: number
  entries: Entry[]
  removed: string[]
}

interface Source {
  resource: string
  cache: ResourceCache
  /** The next event of the cache's ring. Undefined: every object must be checked. */
  sequence: number | undefined
  /** What the node has, by store key. */
  sent: Map<string, { digest: string; grants: string }>
}

/** These conditions look at no other object. */
const selfContained = new Set([always, isOnNode, isOwnName, isOwnLease])

/** Computes the changes of one node's view. It queues nothing: a slow node skips the states in between. */
export class NodeFeed {
  readonly #registry: Registry
  readonly #viewer: Viewer
  readonly #sources: Source[]
  /** What the node had when it connected. Empty after the first `take`. */
  readonly #initial: Set<string>

  constructor(registry: Registry, node: string, digests: string[]) {
    this.#registry = registry
    this.#viewer = { graph: new NodeGraph(registry.view(), node, registry.edgeConfigMaps), hasNetworkPolicies: false }
    this.#initial = new Set(digests)
    this.#sources = Object.keys(edgeReads).map((resource) => {
      const cache = registry.cache.of(resourcePrefix(groupResource(resource)))
      return { resource, cache, sequence: undefined, sent: new Map() }
    })
  }

  /** Calls back when `take` may have something. Returns a function that unsubscribes. */
  listen(changed: () => void): () => void {
    const stops = this.#sources.map(({ cache }) => cache.listen(changed))
    return () => {
      for (const stop of stops) stop()
    }
  }

  /** The changes since the last call, all from one revision: a pod never arrives without its Secrets. */
  take(): Changes {
    const { cache } = this.#registry
    const changes: Changes = { revision: cache.revision, entries: [], removed: [] }
    const hasPolicies = cache.of(resourcePrefix(networkpolicies)).size > 0
    if (hasPolicies !== this.#viewer.hasNetworkPolicies) this.#source('pods').sequence = undefined
    this.#viewer.hasNetworkPolicies = hasPolicies
    let haveGrantsChanged = false
    for (const source of this.#sources) {
      if (haveGrantsChanged && !selfContained.has(edgeReads[source.resource]!)) source.sequence = undefined
      for (const key of takeChangedKeys(source)) if (this.#compare(source, key, changes)) haveGrantsChanged = true
    }
    for (const digest of this.#initial) changes.removed.push(digest)
    this.#initial.clear()
    return changes
  }

  /** Returns whether the object's grants have changed. */
  #compare({ resource, cache, sent }: Source, key: string, changes: Changes): boolean {
    const item = cache.get(key)
    const entry = item && entryOf(resource, item, this.#viewer)
    const before = sent.get(key)
    if (entry?.digest === before?.digest) return false
    const grants = entry ? grantsOf(entry, this.#viewer.graph.node) : ''
    if (entry) {
      sent.set(key, { digest: entry.digest, grants })
      if (!this.#initial.delete(entry.digest)) changes.entries.push(entry)
    } else {
      sent.delete(key)
      changes.removed.push(before!.digest)
    }
    return grants !== (before?.grants ?? '')
  }

  #source(resource: string): Source {
    return this.#sources.find((source) => source.resource === resource)!
  }
}

function takeChangedKeys(source: Source): Set<string> {
  const { cache, sequence, sent } = source
  const { ring } = cache
  source.sequence = ring.end
  if (sequence === undefined || !ring.has(sequence))
    return new Set([...sent.keys(), ...Array.from(cache.values(), ({ key }) => key)])
  const keys = new Set<string>()
  for (let at = sequence; at < ring.end; at++) keys.add(ring.at(at)!.item.key)
  return keys
}
