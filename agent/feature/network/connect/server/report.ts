import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { sessionsCall } from '../protocol/peer-rpc.ts'
import type { ConnectReport, SessionSummary } from '../shared/report.ts'
import type { Needs } from './needs.ts'
import type { Profiles } from './profiles.ts'

/** Asks all nodes for their sessions, if there is any profile. */
export async function clusterReport(
  { mesh, cluster, userCertificates }: Needs,
  profiles: Profiles,
  ownSessions: () => Promise<SessionSummary[]>,
): Promise<ConnectReport> {
  if (profiles.byKey.size === 0) return { profiles: [], sessions: [], unreachableNodes: [] }
  const members = () => cluster.membership.members
  const results = await sessionsCall.askAll({ links: mesh.links, tunnels: mesh.tunnels, members }, {}, ownSessions)
  // A node that is still starting has no sessions.
  const reached = results
    .filter(({ error }) => !error || error instanceof UnknownPurposeError)
    .map(({ peer }) => peer.key)
  const states = new Map(userCertificates.overview().certificates.map(({ id, state }) => [id, state]))
  return {
    profiles: [...profiles.byKey.values()]
      .map((one) => ({
        ...one,
        state: states.get(one.id) ?? (one.expiresMs < mesh.clock.nowMs() ? 'expired' : 'unrecorded'),
      }))
      .sort((a, b) => a.user.localeCompare(b.user) || a.expiresMs - b.expiresMs),
    sessions: results.flatMap((result) => (result.error ? [] : result.response)),
    unreachableNodes: members().flatMap(({ key, name }) => (reached.includes(key) ? [] : name)),
  }
}
