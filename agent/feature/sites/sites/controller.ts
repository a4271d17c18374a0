import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { boundSiteOf, siteLabel, siteNamePattern } from '../../../../api/object/site.ts'
import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { customresourcedefinitions, namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { placeEdge } from '../../../../mesh/identity/admission.ts'
import type { Member } from '../../../../mesh/identity/member.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { crdNameOf, isEstablished } from '../../../control/controller-runtime/built-in-crd.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import { bindingWarnings } from './bindings.ts'
import { voterZones } from './check/voter-zones.ts'
import { hasMoved, settleMs as settleTimes } from './discovery.ts'
import { discoverSitesWithEdges, type EdgeMember } from './edge-discovery.ts'
import { assignmentPatch, storedAssignment } from './node-labels.ts'
import { readDataHolders } from './protect/data-holders.ts'
import { syncSite } from './site-objects.ts'
import { type SiteSummary, summarize, validSiteOf, voterCount } from './summary.ts'
import { movedServerWarning, unconfirmedSiteWarning } from './warnings.ts'

export interface SiteControllerOptions {
  client: Client
  membership: Membership
  /** Node names. */
  voters(): string[]
  /** Calls when the members or the voters may have changed, until the returned function is called. */
  onChange(changed: () => void): () => void
  log: Logger
}

/** For one term of the leader: labels the Nodes, keeps the Site objects, and gives the mesh each member's site. */
export class SiteController {
  summaries: readonly SiteSummary[] = []
  readonly #options: SiteControllerOptions
  readonly #nodes: Informer<Node>
  readonly #namespaces: Informer<KubernetesObject>
  readonly #crd: Informer<CustomResourceDefinition>
  #sites: Informer<Site> | undefined
  #areSitesListed = false
  #areBindingsListed = false
  #hasCaughtUp = false
  readonly #unwatch: () => void
  /** Since when each change of a Node has been proposed (`performance.now()`). */
  #proposedMs = new Map<string, number>()
  /** The bound site that each edge node has chosen without a token for it. */
  #unconfirmed = new Map<string, string>()
  /** The servers that stay in a site only because of their data, and since when (`performance.now()`). */
  #heldBack = new Map<string, { site: string; sinceMs: number }>()
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#reconcile(),
    failed: ({ message }) => this.#options.log.warn('the sites were not updated; trying again', { error: message }),
    retry: { firstMs: 1000, maxMs: 60_000 },
    cooldownMs: () => 100,
  })

  constructor(options: SiteControllerOptions) {
    this.#options = options
    this.#nodes = this.#watch(nodes)
    this.#namespaces = this.#watch(namespaces, { labelSelector: siteLabel })
    this.#crd = this.#watch(customresourcedefinitions, { fieldSelector: `metadata.name=${crdNameOf(sites)}` })
    const listed = (): void => {
      this.#areBindingsListed = true
      this.#reconciler.wake()
    }
    // It rejects only when the controller stops.
    this.#namespaces.synced().then(listed, () => {})
    this.#unwatch = options.onChange(() => this.#reconciler.wake())
  }

  get bindingWarnings(): Warning[] {
    const unconfirmed = [...this.#unconfirmed].map(([node, site]) => unconfirmedSiteWarning(node, site))
    const moved = [...this.#heldBack].flatMap(([node, { site, sinceMs }]) =>
      performance.now() - sinceMs >= settleTimes.partial ? movedServerWarning(node, site) : [],
    )
    return [...bindingWarnings(this.#namespaces.list(), this.summaries), ...unconfirmed, ...moved]
  }

  get #boundSites(): Set<string | undefined> {
    return new Set(this.#namespaces.list().flatMap((namespace) => boundSiteOf(namespace) ?? []))
  }

  async stop(): Promise<void> {
    this.#unwatch()
    await this.#reconciler.stop()
    for (const informer of [this.#nodes, this.#namespaces, this.#crd, this.#sites]) informer?.stop()
  }

  #watch<T extends KubernetesObject>(
    ref: ResourceRef<T>,
    only: { fieldSelector?: string; labelSelector?: string } = {},
  ): Informer<T> {
    const { client, log } = this.#options
    const informer = createInformer(client, ref, { ...only, log })
    const wake = (): void => this.#reconciler.wake()
    informer.addHandler({ added: wake, updated: wake, deleted: wake })
    return informer
  }

  async #reconcile(): Promise<number | undefined> {
    const { client, membership, voters } = this.#options
    // Before that, a site would seem to have no bound namespaces.
    if (!this.#areBindingsListed) return undefined
    // A linearizable read, after which this node has everything that earlier leaders wrote.
    if (!this.#hasCaughtUp) await client.resource(nodes).list({ limit: 1 })
    this.#hasCaughtUp = true
    const { writes, requeueMs } = this.#labelNodes(await this.#dataHolders())
    writes.push(...this.#recordEdgeSites())
    const stored = this.#storedSites()
    const allNodes = this.#nodes.list()
    this.summaries = summarize(allNodes, stored ?? [], voters())
    if (stored !== undefined) {
      const objects = { api: client.resource(sites), stored, nodes: allNodes, bound: this.#boundSites }
      // A cluster with several voters may survive the loss of any one site today. A home site would end that.
      const isNew = stored.length === 0 && voters().length === 1
      writes.push(...this.summaries.map((site) => syncSite(site, objects, isNew && voterCount(site) > 0)))
    }
    if (stored !== undefined || this.#crd.list().length === 0) {
      const placed = membership.members.map(({ key, name }) => [key, validSiteOf(this.#nodes.get(name))])
      const home = this.summaries.find((site) => site.home)?.name
      const servers = membership.members.map(({ key, name }) => [key, this.#nodes.get(name)] as const)
      writes.push(membership.setSites(Object.fromEntries(placed), home, voterZones(servers, home)))
    }
    for (const result of await Promise.allSettled(writes)) {
      if (result.status === 'rejected' && !isStale(result.reason)) throw result.reason
    }
    return requeueMs
  }

  /** Undefined while the Site kind is not served, or not listed yet. */
  #storedSites(): Site[] | undefined {
    const [crd] = this.#crd.list()
    if (!isEstablished(crd) || crd?.metadata?.deletionTimestamp) return undefined
    if (this.#sites === undefined) {
      this.#sites = this.#watch(sites)
      const listed = (): void => {
        this.#areSitesListed = true
        this.#reconciler.wake()
      }
      // It rejects only when the controller stops.
      this.#sites.synced().then(listed, () => {})
    }
    return this.#areSitesListed ? this.#sites.list() : undefined
  }

  /** Undefined while no server of a bound site is behind another router, because the volumes then decide nothing. */
  async #dataHolders(): Promise<Set<string> | undefined> {
    if (!this.#peers().some((peer) => peer.isBound && hasMoved(peer))) return undefined
    const bound = new Set(this.#namespaces.list().filter(boundSiteOf).map(nameOf))
    return readDataHolders(this.#options.client, bound, this.#nodes.list())
  }

  #labelNodes(holders: Set<string> | undefined): { writes: Promise<unknown>[]; requeueMs?: number } {
    const nowMs = performance.now()
    const { membership } = this.#options
    const [before, heldBefore] = [this.#proposedMs, this.#heldBack]
    const writes: Promise<unknown>[] = []
    let requeueMs: number | undefined
    this.#proposedMs = new Map()
    this.#unconfirmed = new Map()
    this.#heldBack = new Map()
    const [edges, bound] = [this.#members(membership.edges), this.#boundSites]
    const unplaced = new Set(edges.flatMap(({ name, label, site }) => ((label ?? site) === undefined ? name : [])))
    const peers = this.#peers().map((peer) => ({ ...peer, holdsData: holders?.has(peer.name) ?? true }))
    for (const [name, { assignment, settleMs, isHeldBack }] of discoverSitesWithEdges(peers, edges)) {
      if (isHeldBack) this.#heldBack.set(name, heldBefore.get(name) ?? { site: assignment.site, sinceMs: nowMs })
      const node = this.#nodes.get(name)
      // The node itself reports its flag and its neighbours, and the site would give it Secrets.
      if (unplaced.has(name) && bound.has(assignment.site)) {
        if (node) this.#unconfirmed.set(name, assignment.site)
        continue
      }
      const patch = node && assignmentPatch(node, assignment)
      // The wait of a joining member starts before it has a Node.
      if (node && !patch) continue
      const key = `${name} ${assignment.site}`
      const sinceMs = before.get(key) ?? nowMs
      const remainingMs = sinceMs + settleMs - nowMs
      this.#proposedMs.set(key, sinceMs)
      if (remainingMs > 0) requeueMs = Math.min(requeueMs ?? remainingMs, remainingMs)
      else if (patch) writes.push(this.#options.client.resource(nodes).patch(name, patch, { type: 'merge' }))
    }
    return { writes, requeueMs }
  }

  /** The membership outlasts the Node, so an edge node cannot choose again after its Node or its label was deleted. */
  #recordEdgeSites(): Promise<void>[] {
    const { membership } = this.#options
    return membership.edges.flatMap((edge) => {
      const site = validSiteOf(this.#nodes.get(edge.name))
      if (site === undefined) return []
      return membership.change(`node ${edge.name} is in site ${site}`, () => placeEdge(membership, edge.key, site))
    })
  }

  /** A cluster of one site that is restored under a new node name would otherwise have no server for its protected namespaces. */
  #peers(): EdgeMember[] {
    const { members } = this.#options.membership
    const peers = this.#members(members)
    const [site, ...others] = new Set(this.#nodes.list().flatMap((node) => validSiteOf(node) ?? []))
    const isInherited = members.length === 1 && site !== undefined && others.length === 0 && this.#boundSites.has(site)
    if (!isInherited) return peers
    return peers.map((peer) => (peer.label ? peer : { ...peer, label: site, isBound: true, assigned: { site } }))
  }

  /** The members that have announced themselves, oldest first. */
  #members(members: Member[]): EdgeMember[] {
    const { membership } = this.#options
    const bound = this.#boundSites
    const gone = new Set(membership.gone)
    // A member that has rejoined a restored cluster is as old as its Node, whose timestamp is rounded down to a second.
    const sinceMs = ({ name, joinedMs }: Member): number =>
      Math.min(joinedMs, Date.parse(this.#nodes.get(name)?.metadata?.creationTimestamp ?? '') + 1000 || joinedMs)
    return members
      .sort((a, b) => sinceMs(a) - sinceMs(b))
      .flatMap(({ key, name, site }) => {
        const finding = membership.finding(key)
        if (finding === undefined) return []
        const node = this.#nodes.get(name)
        return {
          name,
          site,
          neighbours: finding.neighbours.flatMap((neighbour) => membership.node(neighbour)?.name ?? []),
          isGone: gone.has(key),
          router: finding.router,
          flag: siteNamePattern.test(finding.site ?? '') ? finding.site : undefined,
          label: validSiteOf(node),
          isBound: bound.has(validSiteOf(node)),
          assigned: storedAssignment(node),
        }
      })
  }
}

/** The write was based on an outdated object. The event that is on its way starts another run. */
function isStale(error: unknown): boolean {
  return isReason(error, 'Conflict') || isReason(error, 'AlreadyExists') || isReason(error, 'NotFound')
}
