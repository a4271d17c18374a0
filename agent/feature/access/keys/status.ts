import { Signal } from '../../../../mesh/concurrency/signal.ts'
import { activeKeyNumber } from '../../../../mesh/identity/keys/key-sets.ts'
import type { Quarantine, RotationPhase } from '../../../../mesh/identity/keys/rotation-record.ts'
import { stateKeys } from '../../../../mesh/identity/member.ts'
import { settingsKey } from '../../../cluster/encryption/records.ts'
import { manualSteps } from './manual-steps.ts'
import type { Needs } from './needs.ts'
import { oldKeyUsers } from './old-key-users.ts'
import { hasConfirmed, rotationOf } from './records.ts'
import type { KeyStatus } from './shared/key-status.ts'

const timeOf = (timeMs: number): string => new Date(timeMs).toISOString()

/** Works without quorum. */
export async function keyStatus(node: Needs): Promise<KeyStatus> {
  const { membership } = node.cluster
  const [rotation, keyring] = [rotationOf(membership), node.liveKeyring.current]
  const isSwitched = rotation?.phase === 'switched'
  return {
    active: activeKeyNumber(keyring),
    created: timeOf(keyring.serviceAccountKeys[0]!.createdMs),
    hasRecoveryKey: keyring.recoveryPublicKey !== undefined,
    encryptsSecrets: (await node.cluster.store.get(settingsKey)) !== undefined,
    rotation: rotation && {
      number: rotation.number,
      phase: rotation.phase,
      started: timeOf(rotation.startedMs),
      retires: isSwitched ? timeOf(rotation.switchedMs! + rotation.retireAfterMs) : undefined,
      exposedSince: rotation.exposure && timeOf(rotation.exposure.sinceMs),
    },
    oldKeyUsers: isSwitched ? await oldKeyUsers(node, rotation) : [],
    manualSteps: rotation?.exposure ? await manualSteps(node, rotation, rotation.exposure) : [],
    nodes: membership.nodes.flatMap(({ key, name, role }): KeyStatus['nodes'] => {
      const reason = membership.read<Quarantine>(stateKeys.quarantineOf(key))?.reason
      if (reason !== undefined) return [{ name, state: 'quarantined', reason }]
      const isCurrent = rotation === undefined || hasConfirmed(membership, key, rotation)
      return role === 'peer' ? [{ name, state: isCurrent ? 'current' : 'behind' }] : []
    }),
  }
}

/** Yields each phase once this node's keyring file has reached it. */
export async function* phases(
  { cluster: { membership }, mesh }: Needs,
  signal: AbortSignal,
): AsyncGenerator<RotationPhase> {
  const changed = new Signal()
  const notify = () => changed.notify()
  const unwatch = membership.onChange(notify)
  signal.addEventListener('abort', notify)
  try {
    for (let last: RotationPhase | undefined; !signal.aborted && last !== 'complete';) {
      const rotation = rotationOf(membership)
      if (rotation && rotation.phase !== last && hasConfirmed(membership, mesh.links.self, rotation)) {
        last = rotation.phase
        yield last
      } else await changed.next()
    }
  } finally {
    unwatch()
    signal.removeEventListener('abort', notify)
  }
}
