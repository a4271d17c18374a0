/** The public half of the cluster's recovery key: from the keyring, or on an edge node from the linked full peers. */
import { activeKeyNumber } from '../../../../../mesh/identity/keys/key-sets.ts'
import { anyRole } from '../../../../../mesh/link/links.ts'
import { findKeyFiles, keyFilesObstacle } from '../../../../cluster/recovery-key-files.ts'
import type { Peers } from '../../../../framework/peer-rpc.ts'
import { type RecoveryPublicKey, recoveryChangedCall, recoveryKeyCall } from '../state/peer-rpc.ts'
import type { LockContext } from './needs.ts'

function linked({ mesh, members }: LockContext, role: 'peer' | 'edge'): string[] {
  const connected = mesh.links.status(anyRole).flatMap(({ peer, state }) => (state === 'connected' ? [peer] : []))
  return connected.filter((key) => members.node(key)?.role === role)
}

const fullPeers = ({ mesh: { links, tunnels }, members }: LockContext): Peers => ({
  links,
  tunnels,
  members: () => members.nodes.filter(({ role }) => role === 'peer'),
})

const hasLinkedPeer = (context: LockContext): boolean => linked(context, 'peer').length > 0

/** Undefined on an edge node that reaches no full peer. */
export async function currentRecoveryKey(
  context: LockContext,
  request: { withFiles: true } | null = null,
): Promise<RecoveryPublicKey | undefined> {
  const { liveKeyring, mesh, directory } = context
  if (liveKeyring) {
    const files = request?.withFiles && (await findKeyFiles(fullPeers(context), directory)).found
    return { publicKey: liveKeyring.current.recoveryPublicKey, keyNumber: activeKeyNumber(liveKeyring.current), files }
  }
  const asked = linked(context, 'peer').map((peer) => recoveryKeyCall.ask(mesh.tunnels, peer, request))
  const known = (await Promise.allSettled(asked)).flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
  return known.sort((a, b) => b.keyNumber - a.keyNumber)[0]
}

/** The recovery key unlocks every disk, so a thief must not find it on a server. */
export async function assertKeyMovedAway(context: LockContext): Promise<void> {
  const obstacle = keyFilesObstacle((await currentRecoveryKey(context, { withFiles: true }))?.files ?? [])
  if (obstacle !== undefined) throw new Error(obstacle)
}

/** Calls when the recovery key may have changed, until the returned function is called. A full peer also serves edge nodes. */
export function watchRecoveryKey(context: LockContext, changed: () => void): () => void {
  const { liveKeyring, mesh } = context
  if (!liveKeyring) {
    recoveryChangedCall.serve(mesh.tunnels, async () => changed())
    let wasLinked = hasLinkedPeer(context)
    return mesh.links.onChange(() => {
      if (!wasLinked && hasLinkedPeer(context)) changed()
      wasLinked = hasLinkedPeer(context)
    })
  }
  recoveryKeyCall.serve(mesh.tunnels, async (request) => (await currentRecoveryKey(context, request))!)
  let known = liveKeyring.current.recoveryPublicKey
  return liveKeyring.onChange(({ recoveryPublicKey }) => {
    if (recoveryPublicKey === known) return
    known = recoveryPublicKey
    changed()
    // An edge node that misses this asks when its link returns, and at its daily trial.
    for (const edge of linked(context, 'edge')) recoveryChangedCall.ask(mesh.tunnels, edge, null).catch(() => {})
  })
}
