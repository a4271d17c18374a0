import { acceptedKeySets, activeKeyNumber } from '../../../../mesh/identity/keys/key-sets.ts'
import { keyFilesCall, remainingKeyFiles } from '../../../cluster/recovery-key-files.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import type { Warning } from '../../../framework/warning.ts'
import { RotationDriver } from './driver.ts'
import type { Needs } from './needs.ts'
import { oldTokenUsers, oldTokenUsersCall } from './old-key-users.ts'
import { rotationOf } from './records.ts'
import { keyReports } from './report-api.ts'
import { keyRisks } from './risks.ts'
import { admitCall, keyStatusCall, retireKeysCall, rotateKeysCall, watchRotationCall } from './rpc.ts'
import { nodeQuarantined, rotationUnfinished } from './warnings.ts'

const overdueMs = 60_000

export async function start(given: Needs & { directory: DataDirectory }): Promise<Started> {
  const node = { ...given, log: given.log.child('keys') }
  const { mesh, liveKeyring, log } = node
  oldTokenUsersCall.serve(mesh.tunnels, async ({ sinceMs }) => oldTokenUsers(node.tokenKeys, sinceMs))
  keyFilesCall.serve(mesh.tunnels, () => remainingKeyFiles(node.directory))
  const peers = { links: mesh.links, tunnels: mesh.tunnels, members: () => node.cluster.membership.members }
  const client = node.localApi.client('system:skein:keys')
  const requests = () => import('./requests.ts')
  const readStatus = async () => (await import('./status.ts')).keyStatus(node)
  node.localApi.registry.define(keyReports(readStatus))
  return {
    runnables: [{ runsOn: 'leader', client, log, start: () => new RotationDriver(node) }],
    warnings: () => warningsOf(node),
    risks: () => keyRisks(liveKeyring.current.recoveryPublicKey !== undefined, peers, node.directory),
    metrics() {
      const keyring = liveKeyring.current
      const createdMs = keyring.serviceAccountKeys[0]!.createdMs
      return [
        gauge('skein_keys_active_set', 'Number of the key set that this node signs with.', activeKeyNumber(keyring)),
        gauge(
          'skein_keys_accepted_sets',
          'Valid key sets: more than 1 during a rotation.',
          acceptedKeySets(keyring).length,
        ),
        gauge('skein_keys_created_timestamp_seconds', 'When the active key set was created.', createdMs / 1000),
      ]
    },
    admin: [
      handle(rotateKeysCall, async (request) => (await requests()).rotate(node, request)),
      handle(retireKeysCall, async () => (await requests()).retire(node)),
      handle(admitCall, async ({ name }) => ({ admitted: await (await requests()).admit(node, name) })),
      handle(keyStatusCall, readStatus),
      handle(watchRotationCall, async function* (_, signal) {
        yield* (await import('./status.ts')).phases(node, signal)
      }),
    ],
  }
}

function warningsOf({ cluster: { membership }, liveKeyring, mesh }: Needs): Warning[] {
  const rotation = rotationOf(membership)
  if (rotation === undefined) return acceptedKeySets(liveKeyring.current).length > 1 ? [rotationUnfinished(true)] : []
  const { phase, switchedMs = 0, retireAfterMs } = rotation
  const isOverdue = phase === 'switched' && mesh.clock.nowMs() > switchedMs + retireAfterMs + overdueMs
  const quarantined = membership.nodes.filter(({ key }) => membership.isQuarantined(key))
  return [...quarantined.map(({ name }) => nodeQuarantined(name)), ...(isOverdue ? [rotationUnfinished(false)] : [])]
}
