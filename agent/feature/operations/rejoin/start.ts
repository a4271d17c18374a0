import { existsSync } from 'node:fs'
import { countUnmergedRecords } from '../../../../mesh/branch/adapter/file-disk.ts'
import { pulseMs } from '../../../../mesh/clock/mesh-timing.ts'
import { clusterKeyPair, joinKeyPair } from '../../../../mesh/identity/cluster-key.ts'
import type { Keyring } from '../../../../mesh/identity/keyring.ts'
import { keySets, lockoutCount } from '../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import { lineageOf } from '../../../../mesh/identity/rejoin/invitation.ts'
import { missingKeysReason, type OwnCluster } from '../../../../mesh/identity/rejoin/rejoin.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { rejoinTopic } from '../../../../mesh/swarm/join-dialler.ts'
import { assertWritable } from '../../../cluster/admin.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { keptSnapshot, prepareEmptyState } from '../../../cluster/recovery/next-state.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { keepRevocations } from '../../access/users/index.ts'
import { saveEncryptedSnapshot } from '../../data/backup/index.ts'
import { RestartRequested } from '../upgrade/index.ts'
import { awaitedWarnings, invitationHandlers } from './invitations.ts'
import { assertTokenApplies, type ReturningNeeds, ReturningNode, type ReturningRole } from './returning-node.ts'
import { newerStateKept } from './warnings.ts'

interface Needs extends ReturningNeeds {
  mesh: Mesh
  cluster: OpenCluster
  liveKeyring: LiveKeyring
}

/** Three pulses, at which an idle learner hears the leader. */
const leaderSilenceMs = 3 * pulseMs
const keptWarningMs = 7 * 24 * 3600_000

export async function start(node: Needs): Promise<Started> {
  const { cluster, liveKeyring, directory } = node
  const assertCanInvite = async () => {
    if (lineageOf(liveKeyring.current) === undefined)
      throw new AdminRefusal('this is a practice cluster, which admits no former member')
    await assertWritable(node)
  }
  const sources = { membership: cluster.membership, liveKeyring, assertCanInvite }
  const returning = new ReturningNode(node, peerRole(node))
  const { started } = returning
  void node.mesh.consensus.pair.overruled.then(() => giveUpLog(node)).catch(node.ended)
  const kept = await keptSnapshot(directory)
  const isKept = () => kept !== undefined && Date.now() - kept.savedMs < keptWarningMs && existsSync(kept.file)
  const stopAnnouncing = announceWhileAwaiting(node)
  return {
    ...started,
    stop() {
      stopAnnouncing()
      return started.stop()
    },
    admin: [...started.admin, ...invitationHandlers(sources)],
    warnings: () => [
      ...awaitedWarnings(sources),
      ...returning.warnings,
      ...(isKept() ? [newerStateKept(kept!.file)] : []),
    ],
  }
}

/** Under the join topic, each node of a cluster that has lost its quorum would find and dial all the others. */
function announceWhileAwaiting({ mesh, cluster, liveKeyring }: Needs): () => void {
  const topic = rejoinTopic(clusterKeyPair(liveKeyring.current).publicKey.toString('hex'))
  const announce = () => mesh.swarm.setExtraTopics(cluster.rejoins.isAwaiting ? [topic] : [])
  announce()
  return cluster.membership.onChange(announce)
}

/** Both servers of a pair continued alone. This one saves its state, and comes back as a node without a log. */
async function giveUpLog(node: Needs): Promise<void> {
  node.log.error(
    "both servers continued alone: this node saves its cluster state, restarts, and takes the other server's",
  )
  await prepareEmptyState(node.directory, { saveState: (file) => saveNewerState(node, file) })
  node.ended(new RestartRequested())
}

/** Of the changes that the cluster lacks, only revocations return to it automatically. */
async function saveNewerState(
  { cluster: { store }, liveKeyring, assignment, mesh, directory }: Needs,
  file: string,
): Promise<void> {
  await keepRevocations(store, directory.pendingUsers)
  await saveEncryptedSnapshot({ store, liveKeyring, assignment, mesh }, file)
}

const joinKeyOf = (set: Pick<Keyring, 'clusterSeed'>): string => joinKeyPair(set).publicKey.toString('hex')

function peerRole(node: Needs): ReturningRole {
  const { mesh, cluster, liveKeyring, assignment, directory } = node
  const { consensus } = mesh
  const { store, membership } = cluster
  const hasQuorum = () => consensus.leadership.leader !== null && consensus.leaderSilenceMs < leaderSilenceMs
  const describe = async (): Promise<OwnCluster> => {
    const keyring = liveKeyring.current
    const hasUnmerged = existsSync(directory.branch) && (await countUnmergedRecords(directory.branch)) > 0
    const trusted = membership.nodes.filter(({ key }) => !membership.isQuarantined(key))
    return {
      clusterKey: clusterKeyPair(keyring).publicKey.toString('hex'),
      recoveryPublicKey: keyring.recoveryPublicKey,
      lineages: [...(assignment.lineages ?? []), lineageOf(keyring) ?? []].flat(),
      lockouts: lockoutCount(keyring),
      neededJoinKey: hasUnmerged ? joinKeyOf(keyring) : undefined,
      hasQuorum: hasQuorum(),
      revision: store.revision,
      nodes: [...trusted, ...membership.awaited].map(({ key }) => key),
    }
  }
  return {
    hasQuorum,
    describe,
    async checkToken(token) {
      const own = await describe()
      assertTokenApplies(token, own, undefined)
      const keys = keySets(liveKeyring.current).map(joinKeyOf)
      const older = keys.slice(0, Math.max(0, keys.indexOf(own.neededJoinKey ?? '')))
      if (older.includes(token.joinKey ?? token.clusterKey))
        throw new AdminRefusal(`this node cannot rejoin, because ${missingKeysReason}`)
    },
    nextState: ({ keyring, restoredRevision = 0 }) => ({
      keyring,
      saveState:
        store.failure === undefined && store.durableRevision > restoredRevision
          ? (file) => saveNewerState(node, file)
          : undefined,
    }),
  }
}
