import { notFound } from '../../../../api/object/status.ts'
import type { Registry } from '../../../../api/resource/registry.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import type { Peer, Peers } from '../../../framework/peer-rpc.ts'
import { sumOf } from './ledger.ts'
import { type SeriesRequest, seriesCall } from './peer-rpc.ts'
import { type Series, stepMs, type Usage } from './shared/series.ts'

/** Repeated requests within this time cause no traffic between sites. */
const cachedMs = 60_000

/** Collects usage from the nodes that measured it. Rejects with NotFound for an unknown name. */
export class ClusterUsage {
  /** At most one entry for each node and namespace. */
  readonly #cache = new Map<string, Promise<Usage>>()

  constructor(
    readonly peers: Peers,
    readonly registry: Registry,
    /** Undefined until the worker has started. */
    readonly ownSeries: (request: SeriesRequest) => Promise<Series | undefined>,
  ) {}

  async ofNode(name: string): Promise<Usage> {
    const member = this.peers.members().find((peer) => peer.name === name)
    if (!member) throw notFound(nodes, name)
    return this.#cached(member.key, [member], { namespace: '', sinceMs: 0 })
  }

  async ofNamespace(namespace: string): Promise<Usage> {
    const metadata = this.registry.peek(this.registry.definitionOf(namespaces), '', namespace)?.object.metadata
    if (!metadata) throw notFound(namespaces, namespace)
    // An earlier namespace of this name may have been somebody else's.
    const sinceMs = Date.parse(metadata.creationTimestamp!) - stepMs
    return this.#cached(metadata.uid!, this.peers.members(), { namespace, sinceMs })
  }

  #cached(key: string, members: readonly Peer[], request: SeriesRequest): Promise<Usage> {
    if (!this.#cache.has(key)) {
      this.#cache.set(key, this.#collect(members, request))
      setTimeout(() => this.#cache.delete(key), cachedMs).unref()
    }
    return this.#cache.get(key)!
  }

  async #collect(members: readonly Peer[], request: SeriesRequest): Promise<Usage> {
    const { links, tunnels } = this.peers
    const results = await seriesCall.askAll({ links, tunnels, members: () => members }, request, () =>
      this.ownSeries(request),
    )
    const series = results
      .flatMap((result) => (result.error ? [] : (result.response ?? [])))
      .filter((one) => Array.isArray(one.times) && one.values)
    const nowMs = Math.round(this.registry.clock.nowMs())
    return { ...sumOf(series, nowMs), nowMs, missingNodes: members.length - series.length }
  }
}
