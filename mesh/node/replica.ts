import { type MemberSource, voterCounts } from '../consensus/members.ts'
import { voterRules } from '../consensus/voter-selection.ts'
import { Absence } from '../identity/absence.ts'
import { admitFounder, type NameUse } from '../identity/admission.ts'
import { KeyringFollower } from '../identity/keys/keyring-follower.ts'
import type { LiveKeyring } from '../identity/keys/live-keyring.ts'
import { Membership } from '../identity/membership.ts'
import type { NodeKey } from '../identity/node-key.ts'
import { RejoinService } from '../identity/rejoin/serve-rejoins.ts'
import { JoinService, type JoinServiceOptions } from '../identity/serve-joins.ts'
import { anyRole, type Links, type PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import type { ReplicatedStore } from '../store/replicated/replicated.ts'
import type { Guests } from './guests.ts'
import { PeerSync, type SyncedNetwork } from './peer-sync.ts'
import type { OpenStore, Replication, StoreOptions } from './replication.ts'

/** What the application decides about its cluster. */
export interface ReplicaPolicies extends Omit<StoreOptions, 'createsLog' | 'observer'> {
  /** The founder's node number. The default is 0. */
  number?: number
  /** Replaced when the cluster's keys are rotated. The default begins with the identity's keyring. */
  liveKeyring?: LiveKeyring
  /** Runs on the founder at each start, before any other write. */
  firstEntries?(opened: OpenStore): Promise<void>
  /** Rules for the nodes that join, and the settings that they get. */
  admission?: Pick<JoinServiceOptions, 'settings' | 'checkName' | 'refusalOfNumber'> & {
    nameUse?(replica: Pick<Replica, 'store' | 'membership'>, name: string): Promise<NameUse | undefined>
  }
  /** Called once when this node is no longer a member. */
  removed?(): void
}

export interface ReplicaOptions extends ReplicaPolicies {
  name: string
  isFounder: boolean
  nodeKey: NodeKey
  liveKeyring: LiveKeyring
  network: SyncedNetwork & { links: Links; guests: Pick<Guests, 'serve'> }
  /** Where peers are remembered for the next start. */
  peersFile: string
  log: Logger
  /** The edge nodes that the leader has heard recently. */
  reachedEdges?(): PeerKey[]
}

/** This node's replica of the cluster's state, and the membership that is read from it. */
export interface Replica {
  store: ReplicatedStore
  membership: Membership
  /** Admits the former members of a restored cluster. */
  rejoins: RejoinService
  /** Call it before the mesh is stopped. */
  stop(): Promise<void>
}

/** Opens the log and the store, and takes part in the cluster: voting, announcing addresses and admitting nodes. */
export async function openReplica(replication: Replication, options: ReplicaOptions): Promise<Replica> {
  const { name, isFounder, network, log } = options
  const { links, remembered } = network
  const { consensus } = replication
  const { clock } = consensus
  linkKnownPeers(network, replication)
  // A node with peers fetches a lost log from them, because a new log would be a second cluster with the same name. The
  // last node of a cluster, founder or not, has no peer to wait for, so it stops with advice.
  const createsLog = (isFounder || options.hadLog === true) && remembered.peers.size === 0
  const observer = new KeyringFollower({ ...options, clock })
  const { store, membership } = await replication.openWith({ ...options, createsLog, observer }, async (opened) => {
    const membership = await Membership.open({ store: opened.store, peer: name, clock, log: log.child('mesh') })
    if (isFounder) await options.firstEntries?.(opened)
    const isNew = isFounder && membership.members.length === 0
    const admit = () => admitFounder(membership, links.self, name, clock.nowMs(), options.number)
    if (isNew) await membership.change('the cluster is made', admit)
    return { isNew, membership, members: candidatesOf(membership) }
  })
  const peerSync = new PeerSync({
    network,
    consensus,
    membership,
    log: log.child('mesh'),
    file: options.peersFile,
    removed: () => options.removed?.(),
  })
  const absence = new Absence({
    membership,
    links,
    reached: () => new Set([...consensus.tree.reached, ...(options.reachedEdges?.() ?? [])]),
    clock,
    log: log.child('mesh'),
    leads: () => consensus.leadership.role === 'leader',
  })
  const admission: JoinServiceOptions = {
    settings: {},
    checkName() {},
    ...options.admission,
    nameUse: async (name) => options.admission?.nameUse?.({ store, membership }, name),
    liveKeyring: options.liveKeyring,
    membership,
    clock,
    log: log.child('join'),
    featureLevel: () => consensus.status.featureLevel,
    isAlive: (key) => key === links.self || checkLink(links, key),
  }
  const [joins, rejoins] = [new JoinService(admission), new RejoinService(admission)]
  const stopServing = [
    network.guests.serve({
      isAllowed: (key) => joins.isKnownToken(key.toString('hex')),
      accept: (stream) => joins.accept(stream),
    }),
    network.guests.serve(rejoins),
  ]
  async function stop(): Promise<void> {
    for (const stop of stopServing) stop()
    await peerSync.stop()
    await absence.stop()
    membership.stop()
    observer.stop()
    await store.close()
  }
  return { store, membership, rejoins, stop }
}

/** Links the peers that are stored on disk, because the store cannot name the members yet. */
export function linkKnownPeers(network: SyncedNetwork, { consensus }: Pick<Replication, 'consensus'>): void {
  const { peers, standing } = network.remembered
  consensus.tree.planner.begin([...peers.keys()], standing)
  network.setPeers(peers)
}

/** The members from which the leader selects the voters. */
function candidatesOf(membership: Membership): MemberSource {
  return {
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
