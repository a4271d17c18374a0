import type { SiteSwitch } from '../../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { verdictOf } from '../../../../../api/object/site.ts'
import { nodes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { BranchHooks, Opening } from '../../../../../mesh/branch/options.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Store } from '../../../../../mesh/store/store.ts'
import { startBranchControl } from '../../../../control/branch-control.ts'
import type { Control } from '../../../../control/control.ts'
import type { ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import { branchGate } from '../api/gate.ts'
import { find } from '../workloads/facts.ts'
import { hasEndpointsOf, haveReported } from './handover.ts'
import { pollUntil } from './poll.ts'

export interface BranchFollowerOptions {
  /** The API of main. */
  localApi: LocalApi
  startLocalApiOn(store: Store): Promise<LocalApi>
  /** Completes the branch's admission and serves the API to clients, until the returned function is called. */
  serve(api: LocalApi): Promise<() => Promise<void>>
  siteSwitch: SiteSwitch
  routingSwitch: SiteSwitch
  siteLogs?: SiteLogs
  branchVolumeControllers?: ControllerFactory
  siteName(): string
  nameOf(key: string): string
  clock: Clock
  log: Logger
  random?: () => number
}

interface Followed {
  opening: Opening
  api: LocalApi
  stopServing(): Promise<void>
}

/** A member whose worker is not running must not delay a failover for long. */
const reportPatienceMs = 3000
/** Main may have changed a Service so that it never selects the site's pods. */
const routingPatienceMs = 15_000

/** Moves a node's API clients and controllers to each opening of its branch, and back to main. It opens no sockets. */
export class BranchFollower implements BranchHooks {
  readonly #options: BranchFollowerOptions
  #followed: Followed | undefined
  #control: Promise<Control | undefined> | undefined
  #retiring: Promise<void> | undefined
  #isStopping = false

  constructor(options: BranchFollowerOptions) {
    this.#options = options
  }

  /** The API that the worker follows, unless that is main's. */
  get api(): LocalApi | undefined {
    return this.#followed?.api
  }

  /** The verdict of the last opening, until the node is back on main. */
  isDead(nodeName: string): boolean {
    return verdictOf(this.#followed?.api.registry.view().get(nodes, '', nodeName)?.object) === 'dead'
  }

  async opened(opening: Opening): Promise<void> {
    const { startLocalApiOn, serve, siteSwitch, routingSwitch, siteName } = this.#options
    const site = siteName()
    const openedAt = opening.store.revision
    const api = await startLocalApiOn(opening.store)
    api.registry.admission.add(branchGate(site))
    api.registry.onCommitted = ({ revision }, context) => {
      const disks = opening.disksOf(revision)
      if (disks !== undefined) context.warn(storedWarning(site, disks))
    }
    const stopServing = await serve(api).catch(async (error) => {
      await api.stop()
      throw error
    })
    const former = this.#followed
    this.#followed = { opening, api, stopServing }
    siteSwitch.follow(api.client, () => api.registry.view())
    // A new opening starts with main's EndpointSlices, which lack the pods that earlier openings started.
    if (former === undefined) routingSwitch.follow(api.client)
    if (opening.isPrimary) this.#control = this.#startControl(this.#followed, site, openedAt)
    if (former !== undefined) {
      this.#retiring = this.#retire(former, this.#followed).catch((error) =>
        this.#options.log.error('the former opening was not stopped', { error: String(error) }),
      )
    }
  }

  async ending(): Promise<void> {
    const control = this.#control
    this.#control = undefined
    await (await control)?.stop()
    await this.#retiring
  }

  async closed(): Promise<void> {
    const former = this.#followed
    this.#followed = undefined
    this.#options.siteSwitch.follow(undefined)
    if (former !== undefined) await this.#retire(former, undefined)
  }

  /** Stops the branch, and then its API. The clients are not switched, because main lacks the unmerged records. */
  async stop(stopBranch: () => Promise<void>): Promise<void> {
    this.#isStopping = true
    await stopBranch()
    await this.ending()
    await this.#followed?.stopServing()
    await this.#followed?.api.stop()
  }

  /** Routing leaves the former opening last, once the next store has the endpoints of the site's pods. */
  async #retire(former: Followed, next: Followed | undefined): Promise<void> {
    const { localApi, routingSwitch } = this.#options
    await former.stopServing()
    const nextView = (next?.api ?? localApi).registry.view()
    const members = this.#namesOf((next ?? former).opening)
    const isOver = () => this.#isStopping || next?.opening.signal.aborted === true
    await pollUntil(() => isOver() || hasEndpointsOf(nextView, former.api.registry.view(), members), routingPatienceMs)
    routingSwitch.follow(next?.api.client)
    await former.api.stop()
  }

  async #startControl({ opening, api }: Followed, site: string, openedAt: number): Promise<Control | undefined> {
    const { clock, log, random, siteLogs, branchVolumeControllers: volumeControllers } = this.#options
    const members = () => this.#namesOf(opening)
    await pollUntil(
      () => opening.signal.aborted || haveReported(api.registry.view(), members(), openedAt),
      reportPatienceMs,
    )
    if (opening.signal.aborted) return undefined
    const main = this.#options.localApi.registry.view()
    return startBranchControl({
      podOnMain: (namespace, name) => find(main, pods, namespace, name),
      client: api.client('system:control'),
      clock,
      log,
      site,
      members,
      random,
      siteLogs,
      volumeControllers,
    })
  }

  #namesOf({ members }: Opening): Set<string> {
    return new Set(members.map(this.#options.nameOf))
  }
}

function storedWarning(site: string, disks: number): string {
  const where = disks === 1 ? '1 disk' : `${disks} disks`
  return `site ${site} is cut off: this change is stored on ${where} there, and is merged when the site is connected again`
}
