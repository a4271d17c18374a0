import { siteOf } from '../../../../api/object/site.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { MetricSample } from '../../../../api/server/metrics.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { counter } from '../../../framework/metrics.ts'
import { linkedMembers, type Peers } from '../../../framework/peer-rpc.ts'
import type { BlobRequest, ImageOffer, ImagePeers, ImageQuery } from '../../../worker/image/sharing/peers.ts'
import { maxListedImages } from '../../../worker/node/listed-images.ts'
import { blobCall, type Holders, queryCall } from './peer-rpc.ts'

const maxRemoteHolders = 8

interface OtherNode {
  name: string
  node?: Node
  isNeighbour: boolean
}

/** Finds images through the Nodes' status, which every node already has, and fetches them over the mesh. */
export class MeshPeers implements ImagePeers {
  readonly receivedBytes = { neighbour: 0, remote: 0 }
  protected readonly calls = { query: queryCall, blob: blobCall }
  readonly #peers: Peers
  readonly #bulkTunnels: Tunnels
  readonly #nodes: () => Promise<Node[]>

  /** @param bulkTunnels obey the rate limit. Queries must not wait behind layers, so they do not use them. */
  constructor(peers: Peers, bulkTunnels: Tunnels, nodes: () => Promise<Node[]>) {
    this.#peers = peers
    this.#bulkTunnels = bulkTunnels
    this.#nodes = nodes
  }

  get metrics(): MetricSample[] {
    return Object.entries(this.receivedBytes).map(([source, bytes]) =>
      counter(
        'skein_images_peer_received_bytes_total',
        'Image bytes received from neighbours and from remote sites.',
        bytes,
        { source },
      ),
    )
  }

  async neighbours(): Promise<string[]> {
    return (await this.#others()).filter(({ isNeighbour }) => isNeighbour).map(({ name }) => name)
  }

  async remoteHolders(image: string): Promise<Holders> {
    return holdersAmong(await this.#others(), image)
  }

  async query(node: string, query: ImageQuery): Promise<ImageOffer> {
    return this.calls.query.ask(this.#peers.tunnels, this.#keyOf(node), query)
  }

  async *read(node: string, request: BlobRequest): AsyncGenerator<Uint8Array> {
    const source = (await this.neighbours()).includes(node) ? 'neighbour' : 'remote'
    for await (const chunk of this.calls.blob.askBytes(this.#bulkTunnels, this.#keyOf(node), request)) {
      this.receivedBytes[source] += chunk.length
      yield chunk
    }
  }

  #keyOf(node: string): string {
    const member = this.#peers.members().find(({ name }) => name === node)
    if (!member) throw new Error(`${node} has left the cluster`)
    return member.key
  }

  async #others(): Promise<OtherNode[]> {
    const { links } = this.#peers
    const members = linkedMembers(this.#peers)
    if (members.length < 2) return []
    // Without the Nodes, the pull still has the local network and the registry.
    const nodes = new Map((await this.#nodes().catch(() => [])).map((node) => [node.metadata?.name, node]))
    const ownSite = siteOf(nodes.get(members.find(({ key }) => key === links.self)?.name))
    const local = new Set(links.status().flatMap(({ peer, isLocal }) => (isLocal ? peer : [])))
    return members
      .filter(({ key }) => key !== links.self)
      .map(({ name, key }) => {
        const node = nodes.get(name)
        return { name, node, isNeighbour: ownSite && siteOf(node) ? siteOf(node) === ownSite : local.has(key) }
      })
  }
}

/** Chooses the nodes of other sites to ask for an image. */
export function holdersAmong(others: readonly OtherNode[], image: string): Holders {
  const candidates = others.flatMap(({ name, node, isNeighbour }) => {
    const images = node?.status?.images ?? []
    const listed = images.find(({ names }) => names?.includes(image))
    if (isNeighbour || (!listed && images.length < maxListedImages)) return []
    // A full list hides changes, so the node is asked again after an hour.
    const version = listed?.names?.join() ?? `${name} ${Math.floor(Date.now() / 3600_000)}`
    return { name, isListed: listed !== undefined, version: `${node?.status?.nodeInfo?.architecture} ${version}` }
  })
  // Each version and architecture of the image gets a place before any gets a second one.
  const chosen = [...Map.groupBy(candidates, ({ version }) => version).values()]
    .flatMap((group) => group.map((one, place) => ({ ...one, place: one.isListed ? place : maxRemoteHolders })))
    .sort((a, b) => a.place - b.place)
    .slice(0, maxRemoteHolders)
  return { nodes: chosen.map(({ name }) => name), version: Bun.hash(JSON.stringify(chosen)).toString(36) }
}
