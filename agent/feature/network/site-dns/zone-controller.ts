import type { Client } from '../../../../api/client/client.ts'
import {
  configmaps,
  ingressclasses,
  ingresses,
  namespaces,
  nodes,
  secrets,
  services,
} from '../../../../api/schema/generated/resources.ts'
import { Backoff } from '../../../../mesh/clock/backoff.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { planName } from '../../../network/ownership/announcement-plan.ts'
import { gatewayclasses, gateways, ingressRouteKinds, routeKinds, WatchedObjects } from '../ingress/index.ts'
import { MdnsPublisher } from './mdns/mdns-publisher.ts'
import { planZone, type ZonePlan } from './plan/plan.ts'
import type { Publisher } from './plan/publisher.ts'
import { localZone, type NameReport, type ZoneReport } from './shared/report.ts'
import type { SitePeers } from './site-peers.ts'
import type { StoredZone } from './stored-zones.ts'
import { ZoneUpdater } from './unicast/zone-updater.ts'

export interface ZoneOptions {
  /** Follows main also while the site is cut off. A branch accepts none of the kinds that have names. */
  client: Client
  peers: Pick<SitePeers, 'isStandby' | 'nodeName'>
  network: Pick<NetworkAccess, 'admit'>
  /** The names of all zones of this site. */
  siteZones(): string[]
  log: Logger
}

const intervalMs = 30_000
const confirmTimeoutMs = 5000
const retry = { firstMs: 1000, maxMs: 60_000 }
const emptyPlan: ZonePlan = { wanted: [], unpublished: [] }

/** Maintains one zone of this node's site, unless an earlier node of the site does. */
export class ZoneController {
  readonly settings: StoredZone
  readonly #options: ZoneOptions
  readonly #reconciler: Reconciler
  readonly #unfinished = new Backoff(retry)
  /** Undefined on standby. */
  #active: { objects: WatchedObjects; publisher: Publisher } | undefined
  #plan = emptyPlan
  #isPlanOutdated = true
  /** An election waits for unreachable peers, so a change of an object does not start one. */
  #electionDueMs = 0
  #error: string | undefined

  constructor(settings: StoredZone, options: ZoneOptions) {
    this.settings = settings
    this.#options = options
    this.#reconciler = new Reconciler({
      reconcile: () => this.#reconcile(),
      failed: ({ message }) => {
        if (message !== this.#error)
          options.log.warn('a DNS zone was not updated', { zone: settings.zone, error: message })
        this.#error = message
      },
      retry,
      delaysWakeAfterFailure: true,
      cooldownMs: (durationMs) => Math.min(2000, 200 + 5 * durationMs),
    })
  }

  /** Checks again whose turn it is, and what to publish. */
  wake(): void {
    this.#electionDueMs = 0
    this.#planAgain()
  }

  #planAgain(): void {
    this.#isPlanOutdated = true
    this.#reconciler.wake()
  }

  /** Undefined on standby. */
  report(): ZoneReport | undefined {
    const publisher = this.#active?.publisher
    if (!publisher) return undefined
    const { zone, site, server, state } = this.settings
    const names = this.#plan.wanted
      .filter(({ targets }) => targets.length > 0)
      .map(
        ({ name, resource, targets }): NameReport => ({
          name,
          resource,
          targets,
          state: 'pending',
          ...publisher.outcomeOf(name),
        }),
      )
      .concat(this.#plan.unpublished)
    const node = this.#options.peers.nodeName
    return { zone, site, server: server?.text, node, error: this.#error, isRemoving: state === 'removing', names }
  }

  /** @param isGone the zone was removed. mDNS then says goodbye, because nobody will answer for its names. */
  async stop(isGone = false): Promise<void> {
    const stopped = this.#reconciler.stop()
    this.#active?.objects.stop()
    // A dynamic update may be waiting for an unreachable server, and closing aborts it.
    if (this.#active?.publisher instanceof MdnsPublisher) {
      await stopped
      // Without a goodbye, the names expire with their TTL.
      if (isGone) await this.#active?.publisher.publish([]).catch(() => {})
    }
    this.#deactivate()
  }

  async #reconcile(): Promise<number> {
    const { zone, state, secret } = this.settings
    const isElecting = !this.#active || performance.now() >= this.#electionDueMs
    if (isElecting) this.#electionDueMs = performance.now() + intervalMs
    if ((isElecting && (await this.#options.peers.isStandby(zone))) || this.#reconciler.isStopped) {
      this.#deactivate()
      return intervalMs
    }
    this.#active ??= this.#activate()
    const { objects, publisher } = this.#active
    const { wanted } = await this.#currentPlan(objects)
    const isDone = await publisher.publish(wanted, () => this.#confirm(objects, wanted))
    this.#error = undefined
    if (!isDone) return this.#unfinished.nextMs()
    this.#unfinished.reset()
    const { name, resourceVersion } = secret.metadata!
    if (state === 'removing') await this.#secrets.delete(name!, { preconditions: { resourceVersion } })
    return intervalMs
  }

  async #currentPlan(objects: WatchedObjects): Promise<ZonePlan> {
    await objects.synced()
    if (this.#reconciler.isStopped) throw new Error('the lists are incomplete, because the controller has stopped')
    if (this.#isPlanOutdated && this.settings.state === 'active')
      this.#plan = planZone(objects, this.settings, this.#options.siteZones())
    this.#isPlanOutdated = false
    return this.#plan
  }

  /** A node that was off may not know an object whose records another node created. After a linearizable read, it does. */
  async #confirm(objects: WatchedObjects, wanted: ZonePlan['wanted']): Promise<boolean> {
    const { name, resourceVersion } = this.settings.secret.metadata!
    // The read fails without quorum, and the deletion waits.
    const current = await within(confirmTimeoutMs, this.#secrets.get(name!), () => new Error('timeout')).catch(
      () => undefined,
    )
    if (current?.metadata?.resourceVersion !== resourceVersion || !objects.isComplete) return false
    const known = new Set(wanted.map((one) => one.name))
    return (await this.#currentPlan(objects)).wanted.every((one) => known.has(one.name))
  }

  get #secrets() {
    return this.#options.client.resource(secrets, settingsNamespace)
  }

  #activate(): { objects: WatchedObjects; publisher: Publisher } {
    const { client, network, log } = this.#options
    const objects = new WatchedObjects(
      client,
      () => [],
      log,
      () => this.#planAgain(),
    )
    for (const ref of [services, ingresses, ingressclasses, namespaces, nodes]) objects.follow(ref)
    objects.follow(configmaps, { namespace: settingsNamespace, fieldSelector: `metadata.name=${planName}` })
    objects.followCustom(gatewayclasses, gateways, ...routeKinds, ...ingressRouteKinds)
    this.#isPlanOutdated = true
    return {
      objects,
      publisher: this.settings.zone === localZone ? new MdnsPublisher(network) : new ZoneUpdater(this.settings, log),
    }
  }

  #deactivate(): void {
    this.#active?.objects.stop()
    this.#active?.publisher.close()
    this.#active = undefined
  }
}
