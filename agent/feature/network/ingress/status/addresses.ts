import { hasCapability } from '../../../../../api/object/capabilities.ts'
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { type ProxyState, proxyStateOf } from '../../../../network/ownership/ingress-state.ts'
import { isIpv4, reportOf } from '../../../../network/ownership/node-report.ts'
import { poolAddresses } from '../gateway/sites.ts'
import { ValidationError } from '../model/checks.ts'
import type { Objects } from '../model/plan-input.ts'
import { proxyService, siteOfSharedService } from './shared-service.ts'

export const isReady = ({ status }: Node): boolean =>
  status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false

/** The addresses that a node offers, those of IPv4 first. The proxy also answers at an IPv6 address from `--node-ip`. */
function offeredAddresses(nodes: readonly Node[]): string[] {
  const all = [...new Set(nodes.flatMap((node) => reportOf(node).addresses))].sort()
  return [...all.filter(isIpv4), ...all.filter((address) => !isIpv4(address))]
}

/**
 * The ports and addresses of the ready peers' proxies, as those nodes report them. An edge node serves only some
 * namespaces, and must not be able to put an address into every route's status.
 */
export class Proxies {
  readonly #nodes: ({ node: Node } & ProxyState)[]
  readonly #ofPool: string[]

  /** @param site counts that site's nodes instead, including its edge nodes */
  constructor(objects: Objects, site?: string) {
    this.#nodes = objects
      .list(nodes)
      .filter(
        (node) => isReady(node) && (site ? siteOf(node) === site : !isEdgeNode(node)) && hasCapability(node, 'ingress'),
      )
      .map((node) => ({ node, ...proxyStateOf(node) }))
    this.#ofPool = poolAddresses(
      proxyService(objects, site && site !== siteOfSharedService(objects) ? site : undefined),
    )
  }

  serves(port: number): boolean {
    return this.#nodes.some(({ ports }) => ports.includes(port))
  }

  /**
   * The pool address if it serves all these ports. Otherwise the addresses of the nodes that serve the most of them.
   */
  addresses(wanted: readonly number[]): string[] {
    if (this.#ofPool.length > 0 && wanted.every((port) => this.serves(port) && !this.obstacle(port)))
      return this.#ofPool
    const served = ({ ports }: ProxyState) => wanted.filter((port) => ports.includes(port)).length
    const most = Math.max(1, ...this.#nodes.map(served))
    return offeredAddresses(this.#nodes.filter((one) => served(one) === most).map(({ node }) => node))
  }

  /** An error if something else uses the port on any node. */
  obstacle(port: number): ValidationError | undefined {
    const found = this.#nodes.flatMap(({ node, taken }) =>
      taken.filter((one) => one.port === port).map(({ by }) => `${by} on ${node.metadata?.name}`),
    )
    if (found.length === 0) return undefined
    const more = found.length > 1 ? ` (and on ${found.length - 1} more of the nodes)` : ''
    return new ValidationError(
      `port ${port} is in use by ${found.sort()[0]}${more}: it is served there once it is free`,
      'PortUnavailable',
    )
  }
}
