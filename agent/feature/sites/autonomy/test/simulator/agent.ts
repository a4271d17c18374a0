import { RbacAuthorizer } from '../../../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../../../api/auth/rbac-source.ts'
import { SiteSwitch } from '../../../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../../../api/local/local-api.ts'
import { Branch } from '../../../../../../mesh/branch/branch.ts'
import type { BranchRules } from '../../../../../../mesh/branch/branch-rules.ts'
import type { BranchHooks, Opening } from '../../../../../../mesh/branch/options.ts'
import { memoryMain } from '../../../../../../mesh/branch/test/memory-main.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import type { Store } from '../../../../../../mesh/store/store.ts'
import type { ControllerFactory } from '../../../../../control/controller-runtime/context.ts'
import { copyVolumeStates } from '../../../../../control/volume-state/copies.ts'
import { PodGates } from '../../../../../framework/state/pod-gates.ts'
import type { SiteLogs } from '../../../../../framework/state/site-logs.ts'
import { branchRules } from '../../merge/branch-rules.ts'
import { BranchFollower } from '../../node/branch-follower.ts'
import { pollUntil } from '../../node/poll.ts'
import { SiteWorkloads } from '../../workloads/site-workloads.ts'
import type { Host } from './host.ts'
import { MainCopy } from './main-store.ts'
import { SimulatedNeighbours } from './neighbours.ts'
import { SimulatedWorker } from './worker.ts'

export interface AgentParts {
  localApi: LocalApi
  store: Store
  siteSwitch: SiteSwitch
  podGates: PodGates
  log: Logger
}

/** The site log, fencing, the neighbour monitor and volumes. */
export interface BoundFeatures {
  siteLogs: SiteLogs
  volumeControllers: ControllerFactory
  onLinkLost(listener: () => void): void
}

/** One process of a site's node, composed as in node/site-branch.ts. */
export class Agent {
  readonly copy: MainCopy
  /** While this node serves an opening to clients. */
  opening: Opening | undefined
  branchApi: LocalApi | undefined
  readonly #host: Host
  readonly #log: Logger
  #branch: Branch | undefined
  #follower: BranchFollower | undefined
  #worker: SimulatedWorker | undefined
  #neighbours: SimulatedNeighbours | undefined
  #workloads: SiteWorkloads | undefined
  #bound: BoundFeatures | undefined
  #isAlive = true

  constructor(host: Host) {
    const { world, site } = host
    this.#host = host
    this.#log = world.logger(host.name, () => this.#isAlive)
    const line = { isUp: this.#hasQuorum, latencyMs: site.latencyMs, deliver: (work: () => void) => host.inAgent(work) }
    this.copy = new MainCopy(world.main, line, host.stored)
    this.#start().catch(this.#failed)
  }

  get isOnMain(): boolean {
    return this.#branch?.status.phase === 'main' && this.#worker !== undefined
  }

  noticeExit(): void {
    this.#worker?.wakeHeld()
  }

  noticeLinks(): void {
    this.copy.fetch()
    this.#neighbours?.noticeLinks()
  }

  /** The caller has cut the process off from disk and network, so the graceful stop has no effect outside. */
  kill(): void {
    this.#isAlive = false
    this.#worker?.stop()
    void this.#workloads?.stop()
    this.#neighbours?.stop()
    this.#follower?.stop(async () => this.#branch?.stop()).catch(this.#failed)
    void this.copy.close()
  }

  readonly #hasQuorum = (): boolean => this.#isAlive && this.#host.reachesMain
  readonly #failed = (error: Error): void => this.#log.error('the agent failed', { error: error.stack })

  async #start(): Promise<void> {
    const host = this.#host
    const { world, name, number, site } = host
    const { clock } = world
    const localApi = await world.startApi(this.copy, name, this.#log)
    if (!this.#isAlive) return
    const siteSwitch = new SiteSwitch(localApi.client)
    const parts = { localApi, store: this.copy, siteSwitch, podGates: new PodGates(), log: this.#log }
    if (host.startFeatures) this.#bound = await host.startFeatures(parts)
    if (!this.#isAlive) return
    const sync = async () => {
      if (this.#isAlive) host.stored = this.copy.revision
    }
    const { listen, connect } = world.network.join(name)
    const branch = new Branch({
      self: { key: name, number },
      siteMembers: () => site.hosts.map((one) => one.name),
      isEnabled: () => true,
      rules: this.#rules(localApi),
      hooks: this.#hooks(localApi, siteSwitch),
      main: memoryMain({ store: this.copy, clock, hasQuorum: this.#hasQuorum, sync }),
      disk: host.disk.open(),
      transport: { connect, listen: (accept) => listen((...caller) => host.inAgent(() => accept(...caller))) },
      clock,
      logger: this.#log,
    })
    this.#branch = branch
    await branch.start()
    await pollUntil(() => branch.status.phase !== 'main' || host.reachesMain, 5000)
    await branch.ready()
    if (!this.#isAlive) return
    const [bound, branchApi, suspect] = [this.#bound, () => this.#follower!.api, () => branch.suspect(true)]
    this.#workloads = bound && new SiteWorkloads({ ...parts, nodeName: name, branchApi, siteLogs: bound.siteLogs })
    this.#worker = new SimulatedWorker(host, siteSwitch, parts.podGates)
    if (bound) bound.onLinkLost(suspect)
    else this.#neighbours = new SimulatedNeighbours(host, siteSwitch.client(`system:node:${name}`), suspect)
  }

  #rules({ registry, client }: LocalApi): BranchRules {
    const bound = this.#bound
    const holder = this.#host
    const { world, name, site } = holder
    const rules = branchRules({
      registry,
      authorizer: new RbacAuthorizer(rbacSource(registry)),
      siteName: () => site.name,
      isMember: (key) => !world.hosts.get(key)!.isRemoved,
      isDead: (other) => this.#follower!.isDead(other),
      isReachable: (other) =>
        holder.isLinkedWith(world.hosts.get(other)!) || this.#branch!.status.members.includes(other),
    })
    return {
      ...rules,
      replay(base, journals) {
        const state = rules.replay(base, journals)
        if (journals.length > 1 && !Bun.deepEquals(state, rules.replay(base, journals.toReversed()))) {
          world.fail('replay is a function of base and records', name)
        }
        return state
      },
      merge(journals, signal, progressed) {
        world.note('merge', name)
        for (const journal of journals) world.journals.push({ ...journal, records: [...journal.records], holder })
        const merge = () => rules.merge(journals, signal, progressed)
        return bound ? copyVolumeStates(client('system:skein:autonomy'), bound.siteLogs, 'main').then(merge) : merge()
      },
    }
  }

  #hooks(localApi: LocalApi, siteSwitch: SiteSwitch): BranchHooks {
    const { world, name, site } = this.#host
    const follower = new BranchFollower({
      localApi,
      startLocalApiOn: (store) => world.startApi(store, name, this.#log),
      serve: async (api) => {
        this.branchApi = api
        return async () => {}
      },
      siteSwitch,
      routingSwitch: new SiteSwitch(localApi.client),
      siteName: () => site.name,
      siteLogs: this.#bound?.siteLogs,
      branchVolumeControllers: this.#bound?.volumeControllers,
      nameOf: (key) => key,
      clock: world.clock,
      log: this.#log,
    })
    this.#follower = follower
    return {
      opened: (opening) => {
        if (opening.isPrimary) world.note('opening', opening.id)
        this.opening = opening
        world.stores.follow(this.#host, opening).catch(this.#failed)
        return follower.opened(opening)
      },
      ending: () => {
        this.opening = this.branchApi = undefined
        return follower.ending()
      },
      closed: () => follower.closed(),
    }
  }
}
