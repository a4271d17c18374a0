import { hostAddresses } from '../../../../cluster/own-addresses.ts'
import { nodeSilent } from '../../../../cluster/warnings.ts'
import type { RunningNode } from '../../../../framework/feature.ts'
import type { NamedLink, NodeWarning, QuorumStatus } from '../../../../framework/status.ts'
import { listedAndCounted } from '../../../../framework/warning-shares.ts'
import { networkTransportsCall } from '../../../../network/rpc.ts'
import { type NodeTraffic, purposes, sumOf, totalOf, trafficCall } from '../../../network/traffic/index.ts'
import type { TrafficSummary } from '../model/protocol.ts'

export const heartbeatMs = 500
/** Every heartbeat crosses the uplink of the node that serves the dashboard, so a large cluster sends fewer. */
export const slowHeartbeatMs = 5000
export const maxPeersWithFastHeartbeat = 5

/** What a node reports about itself while somebody views another node's dashboard. */
export interface NodeReport {
  version: string
  warnings: NodeWarning[]
  /** The nodes whose silence is acknowledged. */
  expectedSilent?: string[]
  quorum?: Pick<QuorumStatus, 'leader' | 'voters'>
  /** The addresses of its interfaces. A node that is seen at any other address is behind NAT. */
  addresses: string[]
  /** The reachable nodes to which the link is idle. */
  idle?: string[]
  traffic?: TrafficSummary
  /** Without idle links. */
  links: (Pick<NamedLink, 'node' | 'way' | 'via' | 'host' | 'rttMs' | 'lastError'> & { loss?: number })[]
}

export async function ownReport(running: RunningNode): Promise<NodeReport> {
  const status = await running.status()
  // Probing would open a link between every pair of nodes for as long as the dashboard is open.
  const ways = (await running.admin.call(networkTransportsCall, { isPassive: true })) ?? []
  const traffic = await running.admin.call(trafficCall, { days: 31, allowsStale: true })
  const links = status.links ?? []
  // A busy link does not ping, so its own round trip may be older than that of the pod network's probes.
  const probed = new Map(ways.filter(({ isIdle }) => !isIdle).map((way) => [way.node, way]))
  return {
    version: status.version,
    warnings: listedAndCounted(status.warnings ?? []),
    expectedSilent: status.acknowledgements
      ?.filter(({ code }) => code === nodeSilent.kind.code)
      .map(({ subject }) => subject),
    quorum: status.quorum && { leader: status.quorum.leader, voters: status.quorum.voters },
    addresses: hostAddresses(),
    idle: links.flatMap(({ node, isIdle, state }) => (isIdle && state === 'connected' ? node : [])),
    traffic: traffic && summaryOf(traffic),
    links: links
      .filter(({ isIdle }) => !isIdle)
      .map(({ node, state, way, via, host, rttMs, lastError }) =>
        state === 'connected'
          ? { node, way, via, host, rttMs: probed.get(node)?.roundTripMs ?? rttMs, loss: probed.get(node)?.loss }
          : { node, lastError },
      ),
  }
}

function summaryOf({ days, budgetBytes }: NodeTraffic): TrafficSummary {
  const megabytes = (bytes: number) => Math.round(bytes / 1e5) / 10
  const today = days[0]!
  const yesterday = days.find(({ date }) => Date.parse(today.date) - Date.parse(date) === 86_400_000)
  const byPurpose = purposes.map((purpose) => [purpose, megabytes(sumOf(today[purpose]))])
  return {
    today: Object.fromEntries(byPurpose),
    yesterday: yesterday && megabytes(totalOf(yesterday)),
    last31Days: megabytes(days.reduce((sum, day) => sum + totalOf(day), 0)),
    budget: budgetBytes && megabytes(budgetBytes),
  }
}

/** Reports, with heartbeats between them, for as long as they are read. */
export async function* reportsAndHeartbeats(
  read: () => Promise<NodeReport>,
  isSlow = false,
): AsyncGenerator<[NodeReport | undefined]> {
  for (;;) {
    const report = await read()
    // The total size of all reports grows quadratically, so larger clusters send them less often.
    const beats = isSlow ? 6 : Math.max(4, report.links.length / 2)
    for (let beat = 0; beat < beats; beat++) {
      yield [beat === 0 ? report : undefined]
      await Bun.sleep(isSlow ? slowHeartbeatMs : heartbeatMs)
    }
  }
}
