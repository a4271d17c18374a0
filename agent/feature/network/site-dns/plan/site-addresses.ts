import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { boundSiteLabel, siteOf } from '../../../../../api/object/site.ts'
import { configmaps, nodes, services } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { parseAddress } from '../../../../network/address/address.ts'
import { isPrivate } from '../../../../network/address/private.ts'
import { type Candidate, isOnNetwork, planName, readPlan } from '../../../../network/ownership/announcement-plan.ts'
import { statusAddresses } from '../../../../network/ownership/claims.ts'
import { proxyStateOf } from '../../../../network/ownership/ingress-state.ts'
import { reportOf } from '../../../../network/ownership/node-report.ts'
import { type ClaimingObjects, proxyServiceName } from '../../ingress/index.ts'

const isReady = ({ status }: Node) =>
  status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
const addressesOf = (node: Node) => reportOf(node).addresses

function isPublic(target: string): boolean {
  const address = parseAddress(target)
  return !address || !isPrivate(address)
}

/** Split horizon: chooses among an object's addresses those for the clients of one site. Pure. */
export class SiteAddresses {
  readonly #scope: string
  /** Addresses of the nodes and layer 2 pools in this site, and in others. Sites can use the same address. */
  readonly #here = new Set<string>()
  readonly #elsewhere = new Set<string>()
  readonly #ofNodes: string[]
  readonly #ofProxies: string[]
  /** The pool addresses of the ingress proxy. */
  readonly #ofProxyPool: string[]

  /**
   * @param scope the zone's setting `addresses`
   * @param boundSite for objects whose namespace is bound to that site
   */
  constructor(objects: ClaimingObjects, site: string, scope: string, boundSite?: string) {
    this.#scope = scope
    const place = (address: string, node: Node) => (siteOf(node) === site ? this.#here : this.#elsewhere).add(address)
    // An edge node must not be able to put an address into other namespaces' records.
    const peers = objects.list(nodes).filter((node) => (boundSite ? siteOf(node) === boundSite : !isEdgeNode(node)))
    for (const node of peers) for (const address of addressesOf(node)) place(address, node)
    for (const node of objects.list(nodes).filter(isEdgeNode))
      for (const address of addressesOf(node)) this.#elsewhere.add(address)
    const plan = readPlan(objects.get(configmaps, `kube-system/${planName}`))
    for (const { address, group, site: only } of plan.addresses) {
      if (only && only !== site) {
        this.#elsewhere.add(address)
        continue
      }
      const announcers = plan.groups[group]!.flatMap(({ node: name, devices }: Candidate) => {
        const node = objects.get(nodes, name)
        // The networks that an edge node reports count only in its own site.
        const isBelieved = node && (!isEdgeNode(node) || siteOf(node) === site)
        return node && (devices || (isBelieved && isOnNetwork(node, address))) ? node : []
      })
      for (const node of announcers) place(address, node)
    }
    const ready = peers.filter(isReady)
    this.#ofNodes = ready.flatMap(addressesOf)
    this.#ofProxies = ready.filter((node) => proxyStateOf(node).ports.length > 0).flatMap(addressesOf)
    const [own, shared] = [boundSite, undefined].map((one) =>
      objects.get(services, `kube-system/${proxyServiceName(one)}`),
    )
    const isTakenOver = shared?.metadata?.labels?.[boundSiteLabel] === boundSite
    this.#ofProxyPool = statusAddresses(own ?? (isTakenOver ? shared : undefined) ?? {})
  }

  /** The site's own addresses. If there are none, all but the private addresses of other sites. */
  choose(targets: string[]): string[] {
    if (this.#scope === 'all') return targets
    // The proxy's pool address is in one site only, but every node's proxy serves the same routes.
    const proxies = targets.some((target) => this.#ofProxyPool.includes(target)) ? this.#ofProxies : []
    const isWanted = this.#scope === 'public' ? isPublic : (target: string) => this.#here.has(target)
    const routed = this.#scope === 'public' ? [] : targets.filter((one) => !this.#elsewhere.has(one))
    const choices = [targets.filter(isWanted), routed, proxies.filter(isWanted), targets.filter(isPublic)]
    return choices.find(({ length }) => length > 0) ?? []
  }

  ofNodes(families: readonly string[]): string[] {
    return this.choose(this.#ofNodes.filter((address) => families.includes(address.includes(':') ? 'IPv6' : 'IPv4')))
  }

  ofProxy(): string[] {
    return this.choose(this.#ofProxyPool.length > 0 ? this.#ofProxyPool : this.#ofProxies)
  }
}
