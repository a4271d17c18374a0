import { hostAddresses } from '../../../cluster/own-addresses.ts'
import { nodeSilent } from '../../../cluster/warnings.ts'
import type { RunningNode } from '../../../framework/feature.ts'
import type { NamedLink, NodeWarning, QuorumStatus } from '../../../framework/status.ts'
import { networkTransportsCall } from '../../../network/rpc.ts'

export const heartbeatMs = 500

/** What a node reports about itself while somebody views another node's dashboard. */
export interface NodeReport {
  version: string
  /** For older releases, which do not read `warnings`. */
  remarks: string[]
  /** Absent in older releases. */
  warnings?: NodeWarning[]
  /** The nodes whose silence is acknowledged. */
  expectedSilent?: string[]
  quorum?: Pick<QuorumStatus, 'leader' | 'voters'>
  /** The addresses of its interfaces. A node that is seen at any other address is behind NAT. */
  addresses: string[]
  links: (Pick<NamedLink, 'node' | 'way' | 'via' | 'host' | 'rttMs' | 'lastError'> & { loss?: number })[]
}

export async function ownReport(running: RunningNode): Promise<NodeReport> {
  const status = await running.status()
  const ways = (await running.admin.call(networkTransportsCall)) ?? []
  // The network's probes run constantly, while a busy link does not ping, so the link's own round trip may be stale.
  const probed = new Map(ways.map((way) => [way.node, way]))
  const unready = status.parts
    .filter(({ state }) => state !== 'ready')
    .map(({ name, state, message }) => `${name} ${state}${message === '' ? '' : `: ${message}`}`)
  return {
    version: status.version,
    remarks: [...unready, ...(status.remarks ?? [])],
    warnings: status.warnings,
    expectedSilent: status.acknowledgements
      ?.filter(({ code }) => code === nodeSilent.kind.code)
      .map(({ subject }) => subject),
    quorum: status.quorum && { leader: status.quorum.leader, voters: status.quorum.voters },
    addresses: hostAddresses(),
    links: (status.links ?? []).map(({ node, state, way, via, host, rttMs, lastError }) =>
      state === 'connected'
        ? { node, way, via, host, rttMs: probed.get(node)?.roundTripMs ?? rttMs, loss: probed.get(node)?.loss }
        : { node, lastError },
    ),
  }
}

/** Reports, with heartbeats between them, for as long as they are read. */
export async function* reportsAndHeartbeats(read: () => Promise<NodeReport>): AsyncGenerator<[NodeReport | undefined]> {
  for (;;) {
    const report = await read()
    // The total size of all reports grows quadratically, so larger clusters send them less often.
    const beats = Math.max(4, report.links.length / 2)
    for (let beat = 0; beat < beats; beat++) {
      yield [beat === 0 ? report : undefined]
      await Bun.sleep(heartbeatMs)
    }
  }
}
