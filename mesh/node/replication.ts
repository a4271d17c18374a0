import { type Clock, systemClock } from '../clock/clock.ts'
import { Consensus, type ConsensusOptions } from '../consensus/consensus.ts'
import type { MemberSource } from '../consensus/members.ts'
import type { Links } from '../link/links.ts'
import { previousFeatureLevel } from '../log/codec/feature-level.ts'
import type { MemberLog } from '../log/member-log.ts'
import type { Logger } from '../logger/logger.ts'
import { classIn } from '../store/operation.ts'
import { ChecksumExchange } from '../store/replicated/checksum-exchange.ts'
import { LocalState } from '../store/replicated/local-state.ts'
import { ReplicatedStore, type ReplicatedStoreOptions } from '../store/replicated/replicated.ts'
import type { Tunnels } from '../tunnel/tunnels.ts'
import type { MeshFiles } from './files.ts'
import { LeadershipFeed } from './leadership-feed.ts'

/** What the application decides about the log. See `ConsensusOptions`. */
export type LogPolicies = Pick<
  ConsensusOptions,
  'mayWait' | 'mayDelay' | 'isSecret' | 'arbiterNamed' | 'tickMs' | 'rules' | 'maxKeptBytes'
>

export interface ReplicationOptions {
  links: Links
  tunnels: Tunnels
  files: Pick<MeshFiles, 'operationsLog' | 'view'>
  identity: Pick<ConsensusOptions, 'seed' | 'generation' | 'lineage' | 'secret' | 'cluster'>
  log: Logger
  /** The machine's own. */
  clock?: Clock
  policies?: LogPolicies
  /** Called when the log or the store has stopped, and needs a restart of the node. */
  failed?(error: Error): void
}

export interface StoreOptions extends Pick<ReplicatedStoreOptions, 'retention' | 'attribute' | 'observer'> {
  /** Whether this node creates the log if it has none. Otherwise it waits until a peer sends it. */
  createsLog: boolean
  /** Whether this node has opened a log before. It then does not replace a missing log with an empty one. */
  hadLog?: boolean
  /** The least feature level of a new log. The default is the previous release's, because a restore also begins a new log. */
  newLogLevel?: number
  /** Runs between the opening of the log and that of the store. */
  logOpened?(log: MemberLog): Promise<void>
  /** Called when a damaged view has been set aside. */
  viewSetAside?(): Promise<void>
  /** Called once if the open store has stopped because most peers have another checksum. */
  outvoted?(): void
}

export interface OpenStore {
  log: MemberLog
  store: ReplicatedStore
}

/** The replicated log and the store over any links. Create it before the links know a peer, because it serves their protocols. */
export class Replication {
  /** Sends snapshots of this node's state to other nodes, and receives theirs. */
  readonly state: LocalState
  readonly consensus: Consensus
  readonly leadership = new LeadershipFeed()
  readonly #checksums: ChecksumExchange
  readonly #options: ReplicationOptions
  #listeners: Pick<StoreOptions, 'viewSetAside' | 'outvoted'> = {}

  constructor(options: ReplicationOptions) {
    const { links, tunnels, files, identity, log: logger, clock = systemClock, policies, failed } = options
    this.#options = options
    this.state = new LocalState(files.view, logger, async () => this.#listeners.viewSetAside?.())
    this.#checksums = new ChecksumExchange({
      links,
      generation: identity.generation,
      leader: () => this.consensus.leadership.leader,
      logger,
      differs: (reason) => this.state.store?.stop(reason),
      outvoted: () => {
        const { outvoted, ...others } = this.#listeners
        this.#listeners = others
        outvoted?.()
      },
      hasDiverged: (peer) => this.consensus.pair.divergence(peer) !== undefined,
    })
    this.consensus = new Consensus({
      ...identity,
      ...policies,
      state: this.state,
      directory: files.operationsLog,
      links,
      tunnels,
      clock,
      logger,
      batchClassOf: classIn,
      leadershipChanged: (leadership) => this.leadership.change(leadership),
      failed,
    })
  }

  /** Opens the log and the store of a cluster whose members the caller supplies. Works without quorum. */
  open(options: StoreOptions, members: MemberSource): Promise<OpenStore> {
    return this.openWith(options, async ({ log, store }) => {
      const isNew = options.createsLog && store.revision === 0 && log.status.configuration.voters.length === 1
      // Only a leader can raise the feature level.
      if (isNew) await log.readIndex()
      return { isNew, members }
    })
  }

  /** Like `open`, for members that are recorded in the store. `prepare` may write a new cluster's first entries. */
  async openWith<Prepared extends { isNew: boolean; members: MemberSource }>(
    options: StoreOptions,
    prepare: (opened: OpenStore) => Promise<Prepared>,
  ): Promise<OpenStore & Prepared> {
    const { files, log: logger, failed } = this.#options
    const { retention, attribute, observer, viewSetAside, outvoted, newLogLevel = previousFeatureLevel } = options
    this.#listeners = { viewSetAside }
    const log = await this.consensus.open(options.createsLog, options.hadLog)
    await options.logOpened?.(log)
    const store = await ReplicatedStore.open({
      log,
      viewFile: files.view,
      clock: this.consensus.clock,
      logger,
      retention,
      attribute,
      observer,
      opening: (opening) => {
        this.state.store = opening
      },
      checkpointReached: (checkpoint) => this.#checksums.reached(checkpoint),
      failed,
    })
    const prepared = await prepare({ log, store })
    // A new log has no other member, so the level can be raised without waiting.
    if (prepared.isNew && log.featureLevel < newLogLevel) {
      await log.raiseFeatureLevel(newLogLevel).catch((error: Error) => {
        logger.info('the feature level is not raised yet', { error: error.message })
      })
    }
    this.consensus.keepVoters(prepared.members)
    this.#listeners = { viewSetAside, outvoted }
    return { log, store, ...prepared }
  }
}
