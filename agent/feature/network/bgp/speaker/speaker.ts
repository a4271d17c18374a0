import { existsSync } from 'node:fs'
import type { Client } from '../../../../../api/client/client.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Reconciler, Requeue } from '../../../../framework/reconciler.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { ClusterRanges } from '../../../../network/address/cluster-ranges.ts'
import { RouteNetlink } from '../../../../network/netlink/route.ts'
import type { NetworkAccess } from '../../../../network/network-access.ts'
import { readTable } from '../../../../network/ownership/listeners.ts'
import { transientIpv6Addresses } from '../../../../network/ownership/offered-addresses.ts'
import { processesOf } from '../../../../payload/processes.ts'
import type { BgpPlan } from '../model/plan.ts'
import { Bird, type BirdOptions } from './bird.ts'
import { configurationText } from './configuration.ts'
import { type DesiredState, desiredState, type Surroundings } from './desired-state.ts'
import { SessionMonitor } from './session-monitor.ts'
import { sessionReporter } from './session-reporter.ts'

export interface SpeakerOptions extends Pick<BirdOptions, 'paths' | 'payload'> {
  nodeName: string
  client: Client
  access: NetworkAccess
  ranges: ClusterRanges
  alwaysEncrypts: boolean
  meshHosts(): string[]
  /** Asks for a call of `apply`. */
  wake(): void
  log: Logger
}

/** The interval for reading the host's addresses and BIRD's socket errors. Endpoints and session states come as events. */
const pollMs = 3000
const bfdPorts = { direct: 3784, multihop: 4784 }
const otherBirdSockets = ['/run/bird/bird.ctl', '/run/bird.ctl', '/run/calico/bird.ctl']

/** Keeps this node's BIRD in line with the plan. */
export class Speaker {
  readonly monitor: SessionMonitor
  readonly #options: SpeakerOptions
  readonly #netlink = new RouteNetlink()
  readonly #bird: Bird
  readonly #reporter: Reconciler
  #desired: DesiredState | undefined
  #services = new Set<string>()
  #mayBeRunning = true
  /** Until the agent has observed its proxy, a restart withdraws no route, and a boot announces none. */
  readonly #wasRunning: Promise<boolean>

  constructor(options: SpeakerOptions) {
    const { access, log, wake } = options
    this.#options = options
    this.#wasRunning = processesOf(options.paths.program).then((pids) => pids.length > 0)
    this.monitor = new SessionMonitor(log)
    this.#reporter = sessionReporter(options, () => this.monitor.sessions)
    this.#bird = new Bird({
      ...options,
      logged: (line) => {
        log.debug('BIRD', { line })
        if (this.monitor.logged(line)) wake()
      },
      closed: () => {
        log.warn('BIRD has exited; starting it again')
        this.monitor.daemonExited()
        wake()
      },
    })
    access.followServices((key) => this.#services.has(key) && wake())
    access.followProxy(wake)
  }

  /** Calls must not overlap. */
  async apply(plan: BgpPlan): Promise<Requeue> {
    const { access, nodeName } = this.#options
    const peers = plan.peers.filter(({ nodes }) => nodes.includes(nodeName))
    this.#services = new Set(plan.advertisements.flatMap(({ routes }) => routes.flatMap(({ services }) => services)))
    const desired = desiredState(plan, this.#surroundings(await this.#wasRunning), this.#desired?.neighbours)
    this.#desired = desired
    const ports = desired.neighbours
      .filter(({ bfd }) => bfd)
      .map(({ isDirect }) => bfdPorts[isDirect ? 'direct' : 'multihop'])
    access.admit(
      'bgp',
      [...new Set(ports)].map((port) => ({ protocol: 'udp', port })),
    )
    access.setRouted({ podClients: desired.podClients, servicePrefixes: desired.servicePrefixes })
    try {
      await this.#configure(desired)
    } finally {
      // After a refused configuration, the former sessions are still there.
      await this.monitor.refresh(this.#bird, peers, desired.obstacles).catch(() => {
        const problem = 'BIRD is not running: see skein status on the node'
        return this.monitor.refresh(this.#bird, peers, new Map(peers.map(({ name }) => [name, problem])))
      })
      this.#reporter.wake()
    }
    return peers.length > 0 ? pollMs : undefined
  }

  warnings(): Warning[] {
    return [...this.monitor.warnings(), ...(this.#desired?.warnings ?? [])]
  }

  /** BIRD keeps its sessions and routes. */
  stop(): void {
    // Not awaited, because without quorum a write takes seconds to fail.
    void this.#reporter.stop()
    this.#bird.detach()
    this.#netlink.close()
  }

  async #configure(desired: DesiredState): Promise<void> {
    if (desired.neighbours.length > 0) {
      this.#mayBeRunning = true
      return this.#bird.load(configurationText(desired))
    }
    if (this.#mayBeRunning) await this.#bird.end()
    this.#mayBeRunning = false
  }

  #surroundings(wasRunning: boolean): Surroundings {
    const { nodeName, access, alwaysEncrypts, ranges, meshHosts } = this.#options
    return {
      nodeName,
      access: { ...access, isProxyServing: () => access.isProxyServing() ?? wasRunning },
      isShuttingDown: access.isShuttingDown(),
      alwaysEncrypts,
      host: {
        routes: this.#netlink.routes(),
        addresses: this.#netlink.addresses(),
        transientAddresses: transientIpv6Addresses(readTable('if_inet6')),
      },
      podRanges: ranges.all('podCidr'),
      clusterRanges: ranges.families.flatMap(({ clusterCidr, serviceCidr, nodeCidr }) => [
        clusterCidr,
        serviceCidr,
        nodeCidr,
      ]),
      meshHosts: meshHosts(),
      hasOtherBird: otherBirdSockets.some((path) => existsSync(path)),
    }
  }
}
