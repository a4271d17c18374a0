import type { TokenKeys } from '../../../../api/auth/token-keys.ts'
import type { Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { Needs } from './needs.ts'
import { recentUseSinceMs } from './plan.ts'

export const oldTokenUsersCall = new PeerCall<{ sinceMs: number }, string[]>('old-token-users', 10_000)

export function oldTokenUsers({ formerUsers }: TokenKeys, sinceMs: number): string[] {
  return [...formerUsers].flatMap(([client, usedMs]) => (usedMs >= sinceMs ? [client] : []))
}

/** The clients of all reachable nodes that depend on the old keys. */
export async function oldKeyUsers(
  { mesh, cluster, tokenKeys, userCertificates }: Needs,
  rotation: Rotation,
): Promise<string[]> {
  const sinceMs = recentUseSinceMs(rotation, rotation.completedMs ?? mesh.clock.nowMs())
  const peers = { links: mesh.links, tunnels: mesh.tunnels, members: () => cluster.membership.admitted }
  const results = await oldTokenUsersCall.askAll(peers, { sinceMs }, async () => oldTokenUsers(tokenKeys, sinceMs))
  const tokens = results.flatMap((result) =>
    result.error === undefined ? result.response : [`unknown clients of ${result.peer.name}, which does not respond`],
  )
  // The use of a certificate is recorded once an hour.
  const unrecorded = userCertificates.isRecordedOnly ? [] : userCertificates.unrecordedUsedSince(sinceMs - 3600_000)
  return [...new Set(tokens), ...unrecorded.map(({ id, name }) => `unrecorded certificate ${id} of ${name}`)].sort()
}
