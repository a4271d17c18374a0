import { voterCounts } from '../../mesh/consensus/members.ts'
import { voterRules } from '../../mesh/consensus/voter-selection.ts'
import { Absence } from '../../mesh/identity/absence.ts'
import { admitFounder } from '../../mesh/identity/admission.ts'
import { KeyringFollower } from '../../mesh/identity/keys/keyring-follower.ts'
import type { LiveKeyring } from '../../mesh/identity/keys/live-keyring.ts'
import { Membership, type NodeDirectory } from '../../mesh/identity/membership.ts'
import { RejoinService } from '../../mesh/identity/rejoin/serve-rejoins.ts'
import { JoinService, type JoinServiceOptions } from '../../mesh/identity/serve-joins.ts'
import type { Links, PeerKey } from '../../mesh/link/links.ts'
import { anyRole } from '../../mesh/link/links.ts'
import { initialFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import type { EncryptedStore } from '../../mesh/store/encryption/encrypted-store.ts'
import type { ValueCipher } from '../../mesh/store/encryption/value-cipher.ts'
import { ReplicatedStore } from '../../mesh/store/replicated/replicated.ts'
import { withCommandAuthor } from '../framework/author/command-author.ts'
import { nodeName } from './assignment/flags.ts'
import { refusalOfNumber } from './assignment/member-ranges.ts'
import { readNameUse } from './assignment/name-use.ts'
import type { ClusterSettings } from './assignment/node-assignment.ts'
import { writeFirstEntries } from './encryption/first-entries.ts'
import { secretCipher, withEncryptedSecrets } from './encryption/secret-cipher.ts'
import { hadLog, recordMembership } from './first-start.ts'
import { leaveCluster } from './leave.ts'
import { LevelGate } from './level-gate.ts'
import type { Mesh, MeshSources } from './mesh.ts'
import { PeerSync } from './peer-sync.ts'

export interface ClusterOptions extends MeshSources {
  mesh: Mesh
  liveKeyring: LiveKeyring
  /** Called when this node has been removed from the cluster and may stop. */
  removed(): void
  /** Called when the cluster state can no longer be stored on this node's disk. */
  failed(error: Error): void
}

/** What a node of either role has of the cluster. An edge node has no store. */
export interface ClusterView {
  store?: ReplicatedStore
  membership: NodeDirectory
}

/** This node's replica of the cluster state, and the membership that is read from it. */
export interface OpenCluster {
  /** Secrets may be encrypted here. */
  store: ReplicatedStore
  /** The same store, which encrypts and decrypts Secrets with `cipher`. */
  apiStore: EncryptedStore
  cipher: ValueCipher
  membership: Membership
  levels: LevelGate
  stop(): Promise<void>
}

/** Opens the replicated log and the store, and starts taking part in the cluster. Works without quorum. */
export async function openCluster(options: ClusterOptions): Promise<OpenCluster> {
  const { directory, assignment, mesh, log } = options
  const { links, consensus } = mesh
  linkKnownPeers(mesh)
  // A node with peers fetches a lost log from them, because a new log would be a second cluster with the same name. The
  // last node of a cluster, founder or not, has no peer to wait for, so it stops with advice.
  const wasBegun = hadLog(directory, options.keyring)
  const operations = await consensus.open(
    (assignment.isFounder || wasBegun) && mesh.remembered.peers.size === 0,
    wasBegun,
  )
  const { clock } = consensus
  const logger = log.child('store')
  const follower = new KeyringFollower({ ...options, clock })
  const store = await ReplicatedStore.open({
    observer: follower,
    log: operations,
    viewFile: directory.view,
    clock,
    logger,
    retention: options.options.retention,
    attribute: withCommandAuthor,
    opening: (opening) => {
      mesh.state.store = opening
    },
    checkpointReached: (checkpoint) => mesh.checksums.reached(checkpoint),
    failed: options.failed,
  })
  const membership = await Membership.open({ store, peer: assignment.nodeName, clock, log: log.child('mesh') })
  if (assignment.isFounder)
    await writeFirstEntries(store, operations, assignment, !options.options.disablesSecretsEncryption)
  if (assignment.isFounder && membership.members.length === 0) {
    await membership.change('the cluster is made', () =>
      admitFounder(membership, links.self, assignment.nodeName, clock.nowMs(), assignment.nodeNumber),
    )
    // A new cluster has no node of an earlier release, so the level can be raised now without waiting. If this fails,
    // the first feature that needs a higher level raises it.
    await operations.raiseFeatureLevel(initialFeatureLevel).catch((error: Error) => {
      log.info('the feature level is not raised yet', { error: error.message })
    })
  }
  await recordMembership(options, true)
  consensus.keepVoters({
    members: () =>
      membership.admitted.map(({ key, joinedMs }) => ({
        id: key,
        joinedMs,
        isPublic: membership.finding(key)?.publicAddress !== undefined,
        reach: membership.finding(key),
        ...membership.siteOf(key),
      })),
    wantedVoters: () => voterCounts.find((count) => count === membership.wantedVoters) ?? voterRules.wantedVoters,
    onChange: (changed) => membership.onChange(changed),
  })
  const stopping = new AbortController()
  const leave = async () => {
    const leaving = { assignment, file: directory.assignment, consensus, signal: stopping.signal }
    if (await leaveCluster(leaving)) options.removed()
  }
  const left = (error: Error) => options.failed(error)
  const keeper = new PeerSync({
    mesh,
    membership,
    log: log.child('mesh'),
    options: mesh.meshOptions,
    file: directory.peers,
    removed: () => void leave().catch(left),
  })
  if (assignment.removed === 'leaving' && membership.member(links.self) === undefined) void leave().catch(left)
  const absence = new Absence({
    membership,
    links,
    reached: () => new Set([...consensus.tree.reached, ...reachedEdges(mesh)]),
    clock,
    log: log.child('mesh'),
    leads: () => consensus.leadership.role === 'leader',
  })
  mesh.membership = membership
  const admission = admissionOptions(options, membership)
  mesh.joins = new JoinService({ ...admission, nameUse: (name) => readNameUse(store, membership, name) })
  mesh.rejoins = new RejoinService(admission)
  const stop = async () => {
    stopping.abort()
    mesh.joins = mesh.rejoins = undefined
    await keeper.stop()
    await absence.stop()
    membership.stop()
    follower.stop()
    await store.close()
  }
  const nameOf = (key: string) => mesh.nameOf(key) ?? key
  const levels = new LevelGate({ consensus, tunnels: mesh.tunnels, nameOf, barrier: () => store.barrier() })
  const cipher = secretCipher(options.liveKeyring)
  return { store, apiStore: withEncryptedSecrets(store, cipher), cipher, membership, levels, stop }
}

/** The leader hears of a running edge node at least this often. */
const edgeFreshMs = 20_000

function reachedEdges({ edgesAlive, clock }: Mesh): PeerKey[] {
  return [...edgesAlive()].flatMap(([key, atMs]) => (clock.monotonicMs() - atMs < edgeFreshMs ? [key] : []))
}

function admissionOptions(options: ClusterOptions, membership: Membership): JoinServiceOptions {
  const { liveKeyring, assignment, mesh, log } = options
  const { links, consensus } = mesh
  const { clusterName, clusterDomain, clusterCidr, serviceCidr, nodeCidr } = assignment
  const settings: ClusterSettings = {
    clusterName,
    clusterDomain,
    clusterCidr,
    serviceCidr,
    nodeCidr,
    // The cluster may gain IPv6 while this node runs.
    get secondary() {
      return assignment.secondary
    },
  }
  return {
    liveKeyring,
    membership,
    settings,
    clock: consensus.clock,
    log: log.child('join'),
    checkName: nodeName,
    refusalOfNumber: (number) => refusalOfNumber(settings, number),
    featureLevel: () => consensus.status.featureLevel,
    isAlive: (key) => key === links.self || checkLink(links, key),
  }
}

/** Whether the peer is connected. An idle link does not tell, so it is opened and a later call has the answer. */
function checkLink(links: Links, key: PeerKey): boolean | undefined {
  const link = links.status(anyRole).find(({ peer }) => peer === key)
  if (link?.state !== 'connected') return false
  if (!link.isIdle) return true
  links.hold(key)()
  return undefined
}

/** Before the store can name the members. */
export function linkKnownPeers(mesh: Mesh): void {
  mesh.consensus.tree.planner.begin([...mesh.remembered.peers.keys()], mesh.remembered.standing)
  mesh.setPeers(mesh.remembered.peers)
}
