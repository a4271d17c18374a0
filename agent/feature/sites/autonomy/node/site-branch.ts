import { credentialCheck } from '../../../../../api/auth/revocations.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { ApiServer } from '../../../../../api/server/server.ts'
import { consensusMain } from '../../../../../mesh/branch/adapter/consensus-main.ts'
import { fileDisk } from '../../../../../mesh/branch/adapter/file-disk.ts'
import { tunnelTransport } from '../../../../../mesh/branch/adapter/tunnel-transport.ts'
import { Branch } from '../../../../../mesh/branch/branch.ts'
import { isTrustedFormer } from '../../../../../mesh/identity/rejoin/serve-rejoins.ts'
import { formatEndpoint } from '../../../../../mesh/swarm/endpoint.ts'
import { copyVolumeStates } from '../../../../control/volume-state/copies.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { SitePort } from '../api/site-port.ts'
import { branchRules } from '../merge/branch-rules.ts'
import { encryptedRules } from '../record/encrypted-rules.ts'
import { BranchFollower } from './branch-follower.ts'
import type { Needs } from './needs.ts'
import { pollUntil } from './poll.ts'
import type { BranchReport } from './status.ts'
import { branchDamaged, branchFailing, branchFull, siteOnBranch, sitePortUnavailable } from './warnings.ts'

/** How long a starting node looks for a quorum or a neighbour's branch. Either may have replaced its pods. */
const discoveryMs = 8000
/** If the branch cannot open, as on a full disk, the pods of main's last state are better than none. */
const openingPatienceMs = 120_000

/** A node's branch, connected to its disk, its neighbours and the site's API port. */
export class SiteBranch {
  readonly #node: Needs
  readonly #isEnabled: () => boolean
  readonly #branch: Branch
  readonly #follower: BranchFollower
  readonly #port: SitePort
  #server: ApiServer | undefined
  #unsubscribe: (() => void) | undefined

  constructor(node: Needs, isEnabled: () => boolean) {
    const { mesh, cluster, options } = node
    const { clock } = mesh.consensus
    const log = node.log.child('branch')
    const siteName = () => this.#site ?? node.assignment.nodeName
    this.#node = node
    this.#isEnabled = isEnabled
    this.#port = new SitePort(
      options.listen.map(({ host }) => host),
      options.sitePort,
    )
    this.#follower = new BranchFollower({
      ...node,
      serve: (api) => this.#serve(api),
      siteName,
      nameOf: this.#nameOf,
      clock,
      log,
    })
    const rules = branchRules({
      registry: node.localApi.registry,
      authorizer: node.apiServers.main.authorizer,
      checkCredential: credentialCheck(node.revocations, node.localApi.registry.view()),
      siteName,
      // After a restore, a node may rejoin before the neighbour whose journal it holds.
      isMember: (key) => cluster.membership.member(key) !== undefined || isTrustedFormer(cluster.membership, key),
      isDead: (name) => this.#follower.isDead(name),
      isReachable: (name) =>
        [mesh.links.self, ...this.#branch.status.members, ...this.#linkedNeighbours()].map(this.#nameOf).includes(name),
    })
    // Otherwise main would judge the merged pods by the primaries from before the cut.
    const merge: typeof rules.merge = async (...request) => {
      await copyVolumeStates(node.localApi.client('system:skein:autonomy'), node.siteLogs, 'main')
      return rules.merge(...request)
    }
    this.#branch = new Branch({
      self: { key: mesh.links.self, number: node.assignment.nodeNumber },
      siteMembers: () => this.#neighbours(),
      isEnabled: () => isEnabled() && this.#site !== undefined && cluster.store.failure === undefined,
      rules: encryptedRules({ ...rules, merge }, cluster.cipher),
      hooks: this.#follower,
      main: consensusMain(mesh.consensus, cluster.store),
      disk: fileDisk(node.directory.branch),
      transport: tunnelTransport(mesh.tunnels),
      clock,
      logger: log,
    })
  }

  async start(): Promise<void> {
    await this.#branch.start()
    const { links } = this.#node.mesh
    let linked = this.#linkedNeighbours()
    // A neighbour's death can be reported only to main or to a branch, so find out at once whether main is reachable.
    this.#unsubscribe = links.onChange(() => {
      const before = linked
      linked = this.#linkedNeighbours()
      if (before.some((key) => !linked.includes(key))) this.#branch.suspect(true)
    })
  }

  /** Resolves once the node's clients follow the store from which its pods should start. */
  async settled(): Promise<void> {
    const { localApi, siteSwitch, signal, log } = this.#node
    const isOnMain = () => this.#branch.status.phase === 'main'
    if (this.#isEnabled() && this.#neighbours().length > 0) {
      let isCurrent = false
      // A failure means that there is no quorum, so the search for a branch goes on.
      localApi.registry.refresh().then(
        () => {
          isCurrent = true
        },
        () => {},
      )
      await pollUntil(() => signal.aborted || !isOnMain() || isCurrent, discoveryMs)
    }
    const isSettled = () => signal.aborted || isOnMain() || siteSwitch.isOnBranch
    await pollUntil(isSettled, openingPatienceMs)
    if (!isSettled()) log.warn("the site's branch does not open; starting pods from the last state of main")
  }

  /** Opens or closes the site's port. Call it when `isEnabled` may have changed. */
  refresh(): void {
    const { apiServers, options } = this.#node
    const server = this.#server ?? (this.#isEnabled() ? apiServers.main : undefined)
    this.#port.serve(server)
    const when = this.#server ? '' : ', which accepts writes within a minute of losing the quorum'
    apiServers.hints.quorumAdvice =
      server && `for autonomous namespaces, use kubectl --context site (port ${options.sitePort})${when}`
  }

  /** Undefined while the node follows main. */
  get report(): BranchReport | undefined {
    const { phase, sinceMs, primary, members, unmergedRecords, unmergedBytes } = this.#branch.status
    if (phase === 'main') return undefined
    const names = { primary: primary && this.#nameOf(primary), members: members.map(this.#nameOf).sort() }
    return { phase, since: new Date(sinceMs).toISOString(), ...names, unmergedRecords, unmergedBytes }
  }

  get api(): LocalApi | undefined {
    return this.#follower.api
  }

  get warnings(): Warning[] {
    const { phase, isFull, lastError, failedMerges, damage } = this.#branch.status
    const port = this.#node.options.sitePort
    const warnings = this.#port.failedHosts.map((host) => sitePortUnavailable(formatEndpoint({ host, port })))
    if (damage !== undefined) warnings.push(branchDamaged(damage))
    if (phase === 'main') return warnings
    warnings.push(siteOnBranch(this.#site ?? ''))
    if (isFull) warnings.push(branchFull())
    if (lastError !== undefined && (failedMerges > 1 || phase === 'opening')) warnings.push(branchFailing(lastError))
    return warnings
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#follower.stop(() => this.#branch.stop())
    this.#port.serve(undefined)
  }

  async #serve(api: LocalApi): Promise<() => Promise<void>> {
    const { startFor, hints } = this.#node.apiServers
    const server = await startFor(api)
    this.#server = server
    hints.branchView = api.registry.view()
    this.refresh()
    return () => {
      if (this.#server === server) {
        this.#server = undefined
        hints.branchView = undefined
        this.refresh()
      }
      return server.stop()
    }
  }

  readonly #nameOf = (key: string): string => this.#node.mesh.nameOf(key) ?? key

  get #site(): string | undefined {
    return this.#node.cluster.membership.siteOf(this.#node.mesh.links.self).site
  }

  #neighbours(): string[] {
    const { cluster, mesh } = this.#node
    const site = this.#site
    const keys = site === undefined ? [] : cluster.membership.members.map(({ key }) => key)
    return keys.filter((key) => key !== mesh.links.self && cluster.membership.siteOf(key).site === site)
  }

  #linkedNeighbours(): string[] {
    const neighbours = this.#neighbours()
    return this.#node.mesh.links
      .status()
      .filter(({ peer, state, isIdle }) => state === 'connected' && !isIdle && neighbours.includes(peer))
      .map(({ peer }) => peer)
  }
}
