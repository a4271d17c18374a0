import { setTimeout as sleep } from 'node:timers/promises'
import type CoreStorage from 'hypercore-storage'
import { Backoff } from '../clock/backoff.ts'
import { emptyConfiguration, membersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { AdoptedState } from './adopted-state.ts'
import { awaitReadmission, type Readmitted } from './await-readmission.ts'
import { UpgradeNeeded } from './codec/feature-level.ts'
import { type KnownConfiguration, learnVoters } from './learn-voters.ts'
import { MemberLog } from './member-log.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { fetchOperations } from './operations/fetch-operations.ts'
import { firstMissing, floorOf, openOperationsCoreIn } from './operations/operations-core.ts'
import { type DamagedOperations, findDamage } from './operations/stored-damage.ts'
import { newestConfiguration } from './raft-log/newest-configuration.ts'
import { RaftLog } from './raft-log/raft-log.ts'
import { type Disk, openDisk } from './storage.ts'

interface OpenMemberLogOptions extends Omit<MemberLogOptions, 'voters'> {
  /**
   * This node made the cluster. When it has no log yet, it begins one as the only voter; any other node gets the operations
   * from a peer first, and is told by the leader who votes.
   */
  isFounder: boolean
  /** The founder has begun its log at an earlier start. If there is no log now, it was lost, and no new one is begun. */
  hadLog?: boolean
  /** Ends the waiting for a peer that gives operations. */
  signal?: AbortSignal
  /** Asks the peers that are linked who takes part. Absent: the leader tells at the next change. */
  askConfiguration?(): Promise<KnownConfiguration>
  /** Called when this node has no log and has waited for a quorum of the others for some seconds, and with false when it stops waiting. */
  waitsForQuorum?(isWaiting: boolean): void
}

const restoring =
  'restore a backup: make sure that you have one and the recovery key, run skein uninstall --state, which keeps volumes and images, then skein backup restore'
const stateIsLost = `the state on this disk is lost or damaged, and cannot be rebuilt from the log: it will be copied from another node as soon as one is connected. If all other nodes are permanently lost, ${restoring}`
const onlyStateIsLost = `the state on this disk is lost or damaged, it cannot be rebuilt from the log, and there is no other node to copy it from: ${restoring}`
const onlyLogIsLost = (directory: string) =>
  `the cluster's log in ${directory} is missing, and there is no other node to copy it from. The node does not start with an empty cluster. Mount the disk or put the directory back in place of the empty one; if it is lost, ${restoring}`

/** Between two tries to fetch operations. */
const fetchPauseMs = 500
/** With damaged operations, each try reads all current values again, and may start a transfer that is then refused. */
const repairBackoff = { firstMs: fetchPauseMs, maxMs: 30_000 }
/** For who votes: of a node whose log does not say it, and of one that has just got operations, whose peers may be a little behind. */
const maxAsks = 10
const asksAfterFetch = 3

/**
 * In the first generation of a cluster the log begins with nothing, and makes the whole state. Each later one begins with a state
 * that `restore` or `recover` brought along, which no log holds.
 */
const firstGeneration = 1

/**
 * Opens the log in each of a node's situations: founder of a cluster, newcomer to one, restarted, its state lost. A node without a
 * log waits for its readmission (`mesh/raft/readmission.ts`) and until a peer gives it the operations. Throws when the state is lost and
 * nobody else can have it.
 */
export async function openMemberLog(options: OpenMemberLogOptions): Promise<MemberLog> {
  const { isFounder, signal, logger, state } = options
  const disk = openDisk(options)
  let found = await lookInto(disk.storage, options).catch(async (error: unknown) => {
    await disk.storage.close()
    throw error
  })
  if (isFounder && found.isNew && (options.hadLog || found.applied > 0)) {
    await disk.storage.close()
    throw new Error(onlyLogIsLost(options.directory))
  }
  // A founder that has operations but lost its log may have others beside it by now.
  const open = (opened: Disk, leaderHint: NodeId | null = null) =>
    MemberLog.open({ ...options, leaderHint, voters: isFounder && found.isNew ? [options.id] : [] }, opened)
  // As at nearly every start: its storage is not read a second time.
  const mustBeReadmitted = !found.hasLog && !(isFounder && found.isNew)
  if (!mustBeReadmitted && !found.isUntold && !mustFetch(found, isFounder)) return open(disk)
  await disk.storage.close()
  const { index, leader } = mustBeReadmitted ? await readmit(options) : { index: 0, leader: null }
  // Its peers may be on their way to it, when all start at once.
  let asksLeft = found.isUntold ? maxAsks : 0
  const backoff = new Backoff(repairBackoff)
  for (let isSaid = false; found.length < index || mustFetch(found, isFounder); found = await lookAt(options)) {
    signal?.throwIfAborted()
    if (found.state === 'lost' && found.isAlone) throw new Error(withCause(found, onlyStateIsLost))
    const { damaged, minApplied } = found
    try {
      const adopted = await state?.adopt(leader, found.state === 'here' ? found.length : undefined, minApplied)
      if (adopted === undefined && damaged.length > 0) throw new Error('the peer sent no state')
      const stream = await options.openReplication(leader)
      const wanted = adopted === undefined ? [] : await state?.wanted()
      const length = await fetchOperations({ ...options, stream, applied: adopted ?? found.applied, wanted, damaged })
      for (const operations of damaged) options.damage?.repaired(operations)
      logger.info('operations are fetched', { length })
      asksLeft = Math.max(asksLeft, asksAfterFetch)
    } catch (error) {
      if (error instanceof UpgradeNeeded) throw error
      const detail = { error: (error as Error).message }
      if (!isSaid && found.state === 'lost') logger.error(withCause(found, stateIsLost), detail)
      else if (!isSaid) logger.warn('waiting to fetch operations from a peer', detail)
      else if (damaged.length > 0) logger.warn('the damaged data is not repaired yet', detail)
      isSaid = true
      // An abort is thrown at the start of the next round.
      await sleep(damaged.length > 0 ? backoff.nextMs() : fetchPauseMs, undefined, { signal }).catch(() => {})
    }
  }
  await askWhoVotes(options, asksLeft)
  return open(openDisk(options), leader)
}

function withCause({ damaged: [first] }: Found, message: string): string {
  return first === undefined ? message : `${first.file} is damaged: ${message}`
}

/** No Raft log is created until the operations reach the index that this gives, so an interrupted start waits again. */
async function readmit(options: OpenMemberLogOptions): Promise<Readmitted> {
  const isLate = (): void => {
    options.logger.warn('this node has no log, and waits until a quorum of the other voters has a leader')
    options.waitsForQuorum?.(true)
  }
  return await awaitReadmission({ ...options, isLate }).finally(() => options.waitsForQuorum?.(false))
}

async function askWhoVotes(options: OpenMemberLogOptions, times: number): Promise<void> {
  for (let left = times; left > 0 && options.askConfiguration !== undefined; left--) {
    try {
      return await learnVoters(options, await options.askConfiguration())
    } catch (error) {
      options.signal?.throwIfAborted()
      options.logger.debug('no peer has reported the voters', { error: (error as Error).message })
      if (left > 1) await new Promise((resolve) => setTimeout(resolve, fetchPauseMs))
    }
  }
}

/** What a node's directory holds of the log, and of the state above it. */
interface Found {
  /** No log at all. */
  isNew: boolean
  /** It has a Raft log, and so remembers its votes and what it acknowledged. */
  hasLog: boolean
  /** The first fetch, interrupted, leaves holes. */
  isWhole: boolean
  /** Operations, those that only the Raft log has included. */
  length: number
  /** What the state here has applied of them: more, when it was adopted and the operations were still to come. */
  applied: number
  /** `none`: the log makes it, or it comes with the first operations. `lost`: what was here is not in the log. */
  state: 'here' | 'none' | 'lost'
  /** Damaged operations that the state needs. It is lost if there are any. */
  damaged: DamagedOperations[]
  /** The operations here cannot continue a peer's state that has applied fewer than these. */
  minApplied: number
  /** The log does not say who takes part. */
  isUntold: boolean
  /** With a lost state: nobody else takes part, as far as the log knows. */
  isAlone: boolean
}

function mustFetch({ isNew, isWhole, length, applied, state }: Found, isFounder: boolean): boolean {
  if (state === 'lost') return true
  return isNew ? !isFounder : !isWhole || length < applied
}

type Place = Pick<
  OpenMemberLogOptions,
  'directory' | 'secret' | 'cluster' | 'seed' | 'generation' | 'id' | 'isFounder' | 'logger' | 'damage'
> & { state?: Pick<AdoptedState, 'applied' | 'required'> }

/** Throws when a state was here and is not, and the log lacks what it was made of. */
export async function assertStateIsHere(place: Place): Promise<void> {
  const found = await lookAt(place)
  if (found.state === 'lost') throw new Error(withCause(found, onlyStateIsLost))
}

async function lookAt(options: Place): Promise<Found> {
  const { storage } = openDisk(options)
  return await lookInto(storage, options).finally(() => storage.close())
}

async function lookInto(storage: CoreStorage, options: Place): Promise<Found> {
  const { secret, cluster, seed, generation, isFounder } = options
  await storage.ready()
  const core = await openOperationsCoreIn(storage, seed, generation)
  core.core.autoClose = false
  options.damage?.attach(core)
  const hasLog = await RaftLog.exists(storage, secret)
  const isNew = core.length === 0 && !hasLog
  const floor = await floorOf(core)
  const whole = Math.min(firstMissing(core, floor), core.length)
  // A node that has had a log takes part as far as it is whole; what a feed left behind comes with the next.
  const isWhole = hasLog || whole === core.length
  const applied = await options.state?.applied()
  const required = applied === undefined ? [] : await options.state!.required()
  // The newest operation is read at every start.
  const replayFrom = Math.max(floor, Math.min(applied ?? 0, whole - 1))
  const replayed = Array.from({ length: whole - replayFrom }, (_, at) => replayFrom + at)
  const damaged = options.state === undefined ? [] : await findDamage(core, [...required, ...replayed])
  const minApplied = Math.max(floor, ...damaged.map(({ end }) => end + 1))
  const lacksValues = damaged.length > 0 || required.some((block) => core.core.bitfield.firstSet(block) !== block)
  await core.close()
  const isNewcomer = isNew && !isFounder
  const state = options.state === undefined ? 'none' : stateOf({ applied, lacksValues, floor, generation, isNewcomer })
  const found = {
    isNew,
    hasLog,
    isWhole,
    length: whole,
    applied: applied ?? 0,
    state,
    damaged,
    minApplied,
    isAlone: isNew,
    isUntold: false,
  }
  if (!hasLog) return found
  const base = { index: 0, term: 0, configuration: emptyConfiguration }
  const log = await RaftLog.open({ storage, secret, cluster, base })
  const isUnsaid = membersOf(log.base.configuration).length === 0
  // Reads all entries: not at each start.
  const members = state === 'lost' || isUnsaid ? membersOf(await newestConfiguration(log)) : undefined
  const isAlone = `${members}` === options.id
  // Else the operations begin anew after a state that was adopted, and were still to come.
  const isJoined = whole >= log.base.index
  const length = isJoined ? Math.max(whole, log.lastIndex) : whole
  await log.close()
  return { ...found, isWhole: isJoined, length, isAlone, isUntold: members?.length === 0 }
}

interface StateEvidence {
  applied: number | undefined
  /** The state needs blocks that this log does not have, or cannot read. */
  lacksValues: boolean
  floor: number
  generation: number
  isNewcomer: boolean
}

/**
 * Operations are cleared only when a state has applied them, and a later generation begins only with one: where those are missing, a
 * state is.
 */
function stateOf({ applied, lacksValues, floor, generation, isNewcomer }: StateEvidence): Found['state'] {
  if (applied !== undefined && applied >= floor && !lacksValues) return 'here'
  const wasHere = lacksValues || floor > 0 || generation > firstGeneration
  return wasHere && !isNewcomer ? 'lost' : 'none'
}
