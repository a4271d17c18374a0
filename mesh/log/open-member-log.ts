import { setTimeout as sleep } from 'node:timers/promises'
import type CoreStorage from 'hypercore-storage'
import { Backoff } from '../clock/backoff.ts'
import { emptyConfiguration, membersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { AdoptedState } from './adopted-state.ts'
import { awaitReadmission, type Readmitted } from './await-readmission.ts'
import { UpgradeNeeded } from './codec/feature-level.ts'
import { bitfieldOf } from './internals/hypercore.ts'
import { type KnownConfiguration, learnVoters } from './learn-voters.ts'
import { MemberLog } from './member-log.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { nextStep, type OnDisk, type Start } from './opening-steps.ts'
import { fetchOperations } from './operations/fetch-operations.ts'
import { firstMissing, floorOf, openOperationsCoreIn } from './operations/operations-core.ts'
import { type DamagedOperations, findDamage } from './operations/stored-damage.ts'
import { newestConfiguration } from './raft-log/newest-configuration.ts'
import { RaftLog } from './raft-log/raft-log.ts'
import { type Disk, openDisk } from './storage.ts'

interface OpenMemberLogOptions extends Omit<MemberLogOptions, 'voters'> {
  /** This node created the cluster, and begins the log as its only voter. Other nodes fetch the log from a peer. */
  isFounder: boolean
  /** The founder has begun its log at an earlier start. If there is no log now, it was lost, and no new one is begun. */
  hadLog?: boolean
  /** Aborts the wait for a peer. */
  signal?: AbortSignal
  /** Requests the members from the linked peers. Without it, the leader reports them at their next change. */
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

/** The pause between two requests to the peers. */
const fetchPauseMs = 500
/** With damaged operations, each attempt reads all current values again, and may start a transfer that is then refused. */
const repairBackoff = { firstMs: fetchPauseMs, maxMs: 30_000 }

/** The first generation's log begins with an empty state. Later generations begin with a state that is in no log. */
const firstGeneration = 1

/**
 * Opens the log, after the steps that `nextStep` requires. It waits for peers as long as it needs them, and throws if
 * the log or the state is lost and no other node can have it.
 */
export async function openMemberLog(options: OpenMemberLogOptions): Promise<MemberLog> {
  const { isFounder, hadLog = false, signal } = options
  const disk = openDisk(options)
  let found = await lookInto(disk.storage, options).catch(async (error: unknown) => {
    await disk.storage.close()
    throw error
  })
  const start: Start = { isFounder, hadLog, lackedVoters: found.lacksVoters }
  let leader: NodeId | null = null
  const open = (opened: Disk, isOnlyVoter: boolean) =>
    MemberLog.open({ ...options, leaderHint: leader, voters: isOnlyVoter ? [options.id] : [] }, opened)
  let step = nextStep(found, start)
  // Most starts end here, and read the storage only once. The other steps open the storage themselves.
  if (step.type === 'open') return open(disk, step.isOnlyVoter)
  await disk.storage.close()
  const fetchFrom = fetcher(options)
  for (; step.type !== 'open'; step = nextStep(found, start)) {
    switch (step.type) {
      case 'readmit': {
        const readmitted = await readmit(options)
        start.readmittedAt = readmitted.index
        leader = readmitted.leader
        break
      }
      case 'fetch':
        signal?.throwIfAborted()
        if (await fetchFrom(leader, found)) start.hasFetched = true
        found = await lookAt(options)
        break
      case 'askForVoters':
        await askForVoters(options, step.attempts)
        start.hasAsked = true
        break
      case 'fail':
        if (step.lost === 'log') throw new Error(onlyLogIsLost(options.directory))
        signal?.throwIfAborted()
        throw new Error(withCause(found, onlyStateIsLost))
    }
  }
  return open(openDisk(options), step.isOnlyVoter)
}

/** Returns a function that tries once to fetch the state and the operations. If that fails, it pauses and returns false. */
function fetcher(options: OpenMemberLogOptions): (leader: NodeId | null, found: Found) => Promise<boolean> {
  const { signal, logger, state } = options
  const backoff = new Backoff(repairBackoff)
  let hasFailed = false
  return async (leader, found) => {
    const { damaged, minApplied } = found
    try {
      const adopted = await state?.adopt(leader, found.state === 'here' ? found.length : undefined, minApplied)
      if (adopted === undefined && damaged.length > 0) throw new Error('the peer sent no state')
      const stream = await options.openReplication(leader)
      const wanted = adopted === undefined ? [] : await state?.wanted()
      const length = await fetchOperations({ ...options, stream, applied: adopted ?? found.applied, wanted, damaged })
      for (const operations of damaged) options.damage?.repaired(operations)
      logger.info('operations are fetched', { length })
      return true
    } catch (error) {
      if (error instanceof UpgradeNeeded) throw error
      const detail = { error: (error as Error).message }
      if (!hasFailed && found.state === 'lost') logger.error(withCause(found, stateIsLost), detail)
      else if (!hasFailed) logger.warn('waiting to fetch operations from a peer', detail)
      else if (damaged.length > 0) logger.warn('the damaged data is not repaired yet', detail)
      hasFailed = true
      // An abort is thrown before the next attempt.
      await sleep(damaged.length > 0 ? backoff.nextMs() : fetchPauseMs, undefined, { signal }).catch(() => {})
      return false
    }
  }
}

function withCause({ damaged: [first] }: Found, message: string): string {
  return first === undefined ? message : `${first.file} is damaged: ${message}`
}

/** `mesh/raft/readmission.ts` explains why a node without a Raft log must wait for this. */
async function readmit(options: OpenMemberLogOptions): Promise<Readmitted> {
  const isLate = (): void => {
    options.logger.warn('this node has no log, and waits until a quorum of the other voters has a leader')
    options.waitsForQuorum?.(true)
  }
  return await awaitReadmission({ ...options, isLate }).finally(() => options.waitsForQuorum?.(false))
}

async function askForVoters(options: OpenMemberLogOptions, attempts: number): Promise<void> {
  for (let left = attempts; left > 0 && options.askConfiguration !== undefined; left--) {
    try {
      return await learnVoters(options, await options.askConfiguration())
    } catch (error) {
      options.signal?.throwIfAborted()
      options.logger.debug('no peer has reported the voters', { error: (error as Error).message })
      if (left > 1) await sleep(fetchPauseMs)
    }
  }
}

interface Found extends OnDisk {
  /** Damaged operations that the state needs. The state is lost if there are any. */
  damaged: DamagedOperations[]
  /** The operations here cannot continue a peer's state that has applied fewer than these. */
  minApplied: number
  /** The Raft log exists, and names no members. */
  lacksVoters: boolean
}

type Place = Pick<
  OpenMemberLogOptions,
  'directory' | 'secret' | 'cluster' | 'seed' | 'generation' | 'id' | 'isFounder' | 'logger' | 'damage'
> & { state?: Pick<AdoptedState, 'applied' | 'required'> }

/** Throws if the state is lost, and the log cannot rebuild it. */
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
  options.damage?.attach(core)
  const hasLog = await RaftLog.exists(storage, secret)
  const isNew = core.length === 0 && !hasLog
  const floor = await floorOf(core)
  const whole = Math.min(firstMissing(core, floor), core.length)
  // A node with a Raft log uses the operations up to the first hole. The next feed brings the rest.
  const isWhole = hasLog || whole === core.length
  const applied = await options.state?.applied()
  const required = applied === undefined ? [] : await options.state!.required()
  // The newest operation is read at every start.
  const replayFrom = Math.max(floor, Math.min(applied ?? 0, whole - 1))
  const replayed = Array.from({ length: whole - replayFrom }, (_, at) => replayFrom + at)
  const damaged = options.state === undefined ? [] : await findDamage(core, [...required, ...replayed])
  const minApplied = Math.max(floor, ...damaged.map(({ end }) => end + 1))
  const lacksValues = damaged.length > 0 || required.some((block) => bitfieldOf(core).firstSet(block) !== block)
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
    lacksVoters: false,
  }
  if (!hasLog) return found
  const base = { index: 0, term: 0, configuration: emptyConfiguration }
  const log = await RaftLog.open({ storage, secret, cluster, base })
  const hasEmptyBase = membersOf(log.base.configuration).length === 0
  // Finding the newest configuration reads all entries, so an ordinary start skips it.
  const members = state === 'lost' || hasEmptyBase ? membersOf(await newestConfiguration(log)) : undefined
  const isAlone = `${members}` === options.id
  // The operations end before the Raft log begins if a state was adopted, and its operations were not fetched yet.
  const isJoined = whole >= log.base.index
  const length = isJoined ? Math.max(whole, log.lastIndex) : whole
  await log.close()
  return { ...found, isWhole: isJoined, length, isAlone, lacksVoters: members?.length === 0 }
}

interface StateEvidence {
  applied: number | undefined
  /** The state needs blocks that this log does not have, or cannot read. */
  lacksValues: boolean
  floor: number
  generation: number
  isNewcomer: boolean
}

/** Cleared operations and a later generation both prove that a state existed. If it is absent now, it is lost. */
function stateOf({ applied, lacksValues, floor, generation, isNewcomer }: StateEvidence): Found['state'] {
  if (applied !== undefined && applied >= floor && !lacksValues) return 'here'
  const wasHere = lacksValues || floor > 0 || generation > firstGeneration
  return wasHere && !isNewcomer ? 'lost' : 'none'
}
