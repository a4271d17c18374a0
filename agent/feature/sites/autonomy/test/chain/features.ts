/** Starts the product's features as agent/node/features.ts does, with models for what they need of the mesh and the host. */

import { replicatedVolumes } from '../../../../../../api/object/volume-kind.ts'
import { missedPulseMs } from '../../../../../../mesh/clock/mesh-timing.ts'
import { whenServed } from '../../../../../control/controller-runtime/built-in-crd.ts'
import type { Started } from '../../../../../framework/feature.ts'
import { startRunnables } from '../../../../../framework/runnable.ts'
import { createControllers } from '../../../../data/volumes/control/controllers.ts'
import { type HolderRoutes, serveHolderRoutes } from '../../../../data/volumes/holder/routes.ts'
import { NeighbourMonitor } from '../../../failover/neighbour-monitor.ts'
import { NeighbourWatch } from '../../../failover/neighbour-watch.ts'
import { ReportWriter } from '../../../failover/report-writer.ts'
import { start as startFencing } from '../../../fencing/start.ts'
import { start as startSiteLog } from '../../../site-log/start.ts'
// The feature loads it at first use, and virtual time would run on meanwhile.
import '../../../site-log/open-log.ts'
import type { AgentParts, BoundFeatures } from '../simulator/agent.ts'
import { startHolders } from './holders.ts'
import { ArpSocket } from './network.ts'
import type { Server } from './server.ts'
import { witnessesOf } from './witness.ts'

export async function startFeatures(
  server: Server,
  parts: AgentParts,
): Promise<BoundFeatures & { holders: HolderRoutes }> {
  const { name, guard, siteLogDisk } = server
  const links = server.links!
  const node = { ...needsOf(server, parts), neighbours: watchNeighbours(server, parts) }
  const run = ({ runnables = [], stop }: Omit<Started, 'gives'>) =>
    startRunnables(runnables, { follow: async () => {} }, stop)
  let isStopping = false
  const devices = {
    disk: server.faults.affecting(siteLogDisk.open()),
    transport: links,
    guard: guard.files,
    isStayingDown: async () => isStopping || server.isServiceStopped,
  }
  const siteLog = await startSiteLog(node as never, devices)
  const { siteLogs } = siteLog.gives!
  server.follow(siteLogs)
  const stopSiteLog = await run(siteLog)
  const fencing = await startFencing({ ...node, siteLogs } as never, guard.forAgent())
  server.fencingWarnings = fencing.warnings
  fencing.gives!.followGuardRules((rules) => {
    guard.port.isAdmitted ||= rules.length > 0
  })
  const stopFencing = await run(fencing)
  const peers = { tunnels: links as never, members: () => node.cluster.membership.members }
  const holders = serveHolderRoutes(name, peers)
  await run(await server.faults.startYield({ ...node, siteLogs } as never, holders))
  const stopHolders =
    server.faults.pods === 'runtime'
      ? undefined
      : await startHolders(server, { ...node, peers, siteLogs, holderReports: holders })
  server.stopFeatures = async (how) => {
    isStopping = how !== 'agent stopping'
    await stopHolders?.(how)
    // systemd stops other units first.
    if (isStopping) await server.world.wait(0, server.world.random.pick([100, 8000]))
    await stopFencing()
    await stopSiteLog()
  }
  return {
    siteLogs,
    holders,
    volumeControllers: whenServed([replicatedVolumes], (context) => createControllers(context, holders)),
    onLinkLost: (listener) =>
      void links.onChange(() => links.status().some(({ state }) => state !== 'connected') && listener()),
  }
}

function needsOf(server: Server, parts: AgentParts) {
  const { name, world, links } = server
  const members = [...world.hosts.values()].map(({ name, number }) => ({ key: name, name, number, joinedMs: 0 }))
  const membership = { members, awaited: [], nodeNamed: (wanted: string) => members.find((one) => one.name === wanted) }
  const consensus = {
    clock: world.clock,
    pair: { setSitePair() {} },
    participants: members.map(({ key }) => key),
    status: { configuration: { voters: ['office-1'] } },
    onCheck(listener: () => void) {
      const timer = setInterval(listener, 1000)
      return () => clearInterval(timer)
    },
    get leaderSilenceMs() {
      return server.lostMainMs === undefined ? 0 : world.clock.monotonicMs() - server.lostMainMs
    },
    get leadership() {
      return { role: 'follower', leader: this.leaderSilenceMs < missedPulseMs ? 'office-1' : null }
    },
  }
  return {
    ...parts,
    log: server.faults.tolerating(parts.log),
    assignment: { nodeName: name },
    keyring: { operations: { generation: 1 } },
    liveKeyring: { current: { clusterSeed: '00' } },
    mesh: { links, tunnels: links, consensus, nameOf: (key: string) => key },
    cluster: { store: parts.store, membership },
    witnesses: witnessesOf(name),
  }
}

function watchNeighbours(server: Server, { siteSwitch, log }: AgentParts): NeighbourMonitor {
  const links = server.links!
  const writer = new ReportWriter(siteSwitch.client(`system:node:${server.name}`), server.name, log)
  const monitor = new NeighbourMonitor({
    watch: new NeighbourWatch(),
    witnesses: async () => [],
    report: (silent) => writer.set(silent),
    host: { uptimeMs: server.uptimeMs, loadProber: async () => () => new ArpSocket(server) },
    log,
  })
  const follow = () =>
    monitor.set(
      links.status().map(({ peer, state }) => ({ name: peer, address: peer, isLinked: state === 'connected' })),
    )
  links.onChange(follow)
  follow()
  return monitor
}
