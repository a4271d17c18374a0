import { nodes, services } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { poolAddresses } from '../gateway/sites.ts'
import { type ProxyState, proxyStateOf } from '../node-state.ts'
import { Refusal } from '../plan/checks.ts'
import type { Objects } from '../plan/sources.ts'

/** In kube-system: gets a pool's address, where there is a pool, for all that is served at the nodes' addresses. */
export const sharedServiceName = 'skein-ingress'

export const isReady = ({ status }: Node): boolean =>
  status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false

/** A public address, else one of its own network, else that of the mesh, which stands first. */
function outerAddress({ status }: Node): string | undefined {
  const { ExternalIP = [], InternalIP = [] } = Object.groupBy(status?.addresses ?? [], ({ type }) => type)
  return (ExternalIP[0] ?? InternalIP[1] ?? InternalIP[0])?.address
}

/** Where the proxies of the ready nodes answer, as they tell it. */
export class Proxies {
  readonly #nodes: ({ node: Node } & ProxyState)[]
  readonly #ofPool: string[]

  constructor(objects: Objects) {
    this.#nodes = objects
      .list(nodes)
      .filter(isReady)
      .map((node) => ({ node, ...proxyStateOf(node) }))
    this.#ofPool = poolAddresses(objects.get(services, `kube-system/${sharedServiceName}`))
  }

  serves(port: number): boolean {
    return this.#nodes.some(({ ports }) => ports.includes(port))
  }

  /** The pool's one; else those of the nodes that serve most of these ports. */
  addresses(wanted: readonly number[]): string[] {
    if (this.#ofPool.length > 0 && wanted.every((port) => this.serves(port) && !this.obstacle(port)))
      return this.#ofPool
    const served = ({ ports }: ProxyState) => wanted.filter((port) => ports.includes(port)).length
    const most = Math.max(1, ...this.#nodes.map(served))
    return [
      ...new Set(this.#nodes.filter((one) => served(one) === most).flatMap(({ node }) => outerAddress(node) ?? [])),
    ].sort()
  }

  /** Who has the port on some node. */
  obstacle(port: number): Refusal | undefined {
    const found = this.#nodes.flatMap(({ node, taken }) =>
      taken.filter((one) => one.port === port).map(({ by }) => `${by} on ${node.metadata?.name}`),
    )
    if (found.length === 0) return undefined
    const more = found.length > 1 ? ` (and on ${found.length - 1} more of the nodes)` : ''
    return new Refusal(
      `port ${port} is in use by ${found.sort()[0]}${more}: it is served there once it is free`,
      'PortUnavailable',
    )
  }
}
