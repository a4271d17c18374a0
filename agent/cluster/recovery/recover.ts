import { constants, existsSync } from 'node:fs'
import { copyFile, rm, stat } from 'node:fs/promises'
import { type Keyring, nextGeneration } from '../../../mesh/identity/keyring.ts'
import { KeyringFollower } from '../../../mesh/identity/keys/keyring-follower.ts'
import { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import { stateKeys } from '../../../mesh/identity/member.ts'
import type { NodeKey } from '../../../mesh/identity/node-key.ts'
import { readPrivateFile, removeDurably, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { FormerMembers } from '../../../mesh/identity/rejoin/former-member.ts'
import type { MemberLogOptions } from '../../../mesh/log/member-log-options.ts'
import { assertStateIsHere } from '../../../mesh/log/open-member-log.ts'
import { openStoredLog } from '../../../mesh/log/stored-log.ts'
import { type Logger, silentLogger } from '../../../mesh/logger/logger.ts'
import { knownVoters, readKnownPeers } from '../../../mesh/node/known-peers.ts'
import { encodeImage } from '../../../mesh/store/image/image-file.ts'
import { importImage } from '../../../mesh/store/image/import-image.ts'
import { LocalState } from '../../../mesh/store/replicated/local-state.ts'
import { ReplicatedStore } from '../../../mesh/store/replicated/replicated.ts'
import { type AdminHandler, AdminRefusal, handle } from '../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { NodeAssignment } from '../assignment/node-assignment.ts'
import { withoutFenceMarks } from './fence-marks.ts'
import { activateNextState, type NextGeneration, prepareNextState } from './next-state.ts'
import { type RecoveryPreview, recoverCall, recoveryPreviewCall, type VoterReachability } from './rpc.ts'

export interface RecoverySources {
  directory: DataDirectory
  assignment: NodeAssignment
  keyring: Keyring
  /** Asks each voter, waiting a few seconds at most. */
  whoAnswers(): Promise<VoterReachability[]>
  /** Whether a leader confirms its quorum within a few seconds. */
  hasQuorum(): Promise<boolean>
  revision(): number
  log: Logger
}

/** A pending recovery request. It is stored on disk until the recovery is complete or quorum returns. */
interface RecoveryOrder {
  format: 1
  /** The generation that the recovery starts. */
  generation: number
  /** The nodes that were reachable, and still formed no quorum. Absent in orders of earlier releases. */
  reachable?: string[]
}

export function recoveryHandlers(sources: RecoverySources): AdminHandler[] {
  const { directory, assignment, keyring, whoAnswers, hasQuorum, revision, log } = sources
  const outlook = async (): Promise<RecoveryPreview> => {
    const majorityAnswers = await hasQuorum()
    const voters = await whoAnswers()
    return { clusterName: assignment.clusterName, voters, majorityAnswers, revision: revision() }
  }
  return [
    handle(recoveryPreviewCall, outlook),
    handle(recoverCall, async ({ clusterName }) => {
      if (clusterName !== assignment.clusterName)
        throw new AdminRefusal('the cluster name does not match: nothing was done')
      const preview = await outlook()
      assertNoQuorum(preview)
      const reachable = preview.voters.flatMap(({ key, answers }) => (answers && key !== undefined ? [key] : []))
      const order: RecoveryOrder = { format: 1, generation: keyring.operations.generation + 1, reachable }
      await writePrivateFile(directory.recoveryOrder, `${JSON.stringify(order)}\n`)
      void withdraw(directory.recoveryOrder, outlook, log)
    }),
  ]
}

/** The interval for checking quorum while a recovery waits for the next start. */
const lookMs = 1000

/** Cancels a pending recovery when quorum returns. Otherwise the next start would create a second cluster. */
async function withdraw(path: string, outlook: () => Promise<RecoveryPreview>, log: Logger): Promise<void> {
  while (existsSync(path)) {
    try {
      if ((await outlook()).majorityAnswers) {
        await removeDurably(path)
        log.warn(isVoid, { reason: majorityIsBack })
      }
    } catch (error) {
      log.debug('the voters could not be queried; the next start checks them again', {
        error: (error as Error).message,
      })
      return
    }
    await new Promise((resolve) => setTimeout(resolve, lookMs).unref())
  }
}

const isVoid = 'the pending recovery is cancelled, and nothing was done'
const majorityIsBack = 'a quorum is reachable'
/** A request expires, because the other nodes may have made progress in the meantime and be down again. */
const maxOrderMs = 3600_000

/** Throws AdminRefusal if the cluster has quorum: a recovery would then create a second cluster with the same name. */
export function assertNoQuorum({ voters, majorityAnswers }: RecoveryPreview): void {
  if (!majorityAnswers) return
  const answering = voters.filter(({ answers }) => answers).map(({ name }) => name)
  throw new AdminRefusal(
    `${answering.length} of ${voters.length} voters are reachable (${answering.join(', ')}): the cluster has quorum, so nothing was done`,
  )
}

export interface RecoveryOptions
  extends Pick<MemberLogOptions, 'seed' | 'secret' | 'cluster' | 'id' | 'clock' | 'logger'> {
  directory: DataDirectory
  assignment: NodeAssignment
  keyring: Keyring
  nodeKey: Pick<NodeKey, 'seed'>
  /** Returns the reachable voters, including this node. Waits a few seconds for a quorum. */
  answering(voters: readonly string[]): Promise<readonly string[]>
}

/**
 * Performs a pending `skein recover`, before the log is opened. Every log entry on this node's disk counts as
 * committed, and a new generation starts with this node as its only member and voter. The old state is kept. Returns
 * the new keyring and assignment, or undefined if no recovery is pending or it was cancelled. Resumes after a crash.
 */
export async function recoverIfRequested(options: RecoveryOptions): Promise<NextGeneration | undefined> {
  const { directory, assignment, keyring, logger } = options
  const order = await readOrder(directory.recoveryOrder)
  if (order === undefined) return undefined
  const { generation } = order
  if (keyring.operations.generation >= generation) {
    await removeDurably(directory.recoveryOrder)
    return undefined
  }
  // An older release removed the old state before the new one was in place. If it crashed, only this image is left.
  const saved = Bun.file(`${directory.recoveryOrder}.image`)
  const isBegun = await saved.exists()
  const reason = isBegun ? undefined : await faultOf(options, order)
  if (reason !== undefined) {
    await removeDurably(directory.recoveryOrder)
    logger.warn(isVoid, { reason })
    return undefined
  }
  // The log may hold keys that had not reached the keyring file, and Secrets that are encrypted with them.
  const liveKeyring = new LiveKeyring(nextGeneration(keyring))
  const observer = new KeyringFollower({ ...options, liveKeyring, log: logger })
  const life: NextGeneration = {
    get keyring() {
      return liveKeyring.current
    },
    assignment: { ...assignment, isFounder: true, removed: undefined, notice: undefined },
  }
  const rewrite = withoutFenceMarks(new FormerMembers().rewrite(assignment.nodeName, ownKeys(options)))
  await prepareNextState(directory, life, (viewFile) => {
    const take = (image: AsyncIterable<Uint8Array>) => importImage(image, { viewFile, logger, as: 'anew', ...rewrite })
    return isBegun ? take(saved.stream()) : readPresent({ ...options, observer }, `${viewFile}.present`, take)
  }).finally(() => observer.stop())
  logger.warn('the cluster continues from this node alone', { generation })
  return activateNextState(directory, logger)
}

/** Why a pending recovery must be cancelled, or undefined if it may proceed. */
async function faultOf(options: RecoveryOptions, { reachable = [] }: RecoveryOrder): Promise<string | undefined> {
  const { mtimeMs } = await stat(options.directory.recoveryOrder)
  if (options.clock.nowMs() - mtimeMs > maxOrderMs)
    return 'the request is more than an hour old: run skein recover again if you still need it'
  const log = await openStoredLog(logOf(options))
  await log.close()
  const remembered = await readKnownPeers(options.directory.peers)
  const known = knownVoters(options.id, log.configuration, remembered)
  // A node that does not know the voters yet counts all members.
  const voters = known.length > 0 ? known : [options.id, ...remembered.peers.keys()]
  // No leader can be asked, because the quorum may need this node. So a voter that has come back counts.
  const answering = await options.answering(voters)
  const isBack = answering.length > voters.length / 2 && answering.some((key) => !reachable.includes(key))
  return isBack ? majorityIsBack : undefined
}

/** The membership keys of this node. All other members become former members. */
function ownKeys({ id, assignment }: RecoveryOptions): Set<string> {
  const { member, name, number, addressesOf } = stateKeys
  return new Set([member(id), name(assignment.nodeName), number(assignment.nodeNumber), addressesOf(id)])
}

function logOf(options: RecoveryOptions) {
  const { directory, keyring } = options
  return { ...options, directory: directory.operationsLog, generation: keyring.operations.generation }
}

/** Applies the local log to a copy of the database and passes an image of the result to `take`. */
async function readPresent<T>(
  options: RecoveryOptions & { observer: KeyringFollower },
  copy: string,
  take: (image: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<T> {
  const { directory, clock, logger } = options
  await assertStateIsHere({ ...logOf(options), isFounder: true, state: new LocalState(directory.view, logger) })
  const files = ['', '-wal'].filter((suffix) => existsSync(directory.view + suffix))
  for (const suffix of files) await copyFile(directory.view + suffix, copy + suffix, constants.COPYFILE_FICLONE)
  const log = await openStoredLog(logOf(options))
  try {
    // No logger, because the store would warn repeatedly that nothing can be written.
    const store = await ReplicatedStore.open({
      log,
      viewFile: copy,
      clock,
      logger: silentLogger,
      observer: options.observer,
    })
    return await take(encodeImage(store.image(false))).finally(() => store.close())
  } finally {
    await log.close()
    for (const suffix of ['', '-wal', '-shm']) await rm(copy + suffix, { force: true })
  }
}

async function readOrder(path: string): Promise<RecoveryOrder | undefined> {
  const text = await readPrivateFile(path)
  if (text === undefined) return undefined
  const order = JSON.parse(text) as RecoveryOrder
  if (order.format !== 1)
    throw new Error(`${path} has format ${order.format}, this build supports 1: upgrade this node`)
  return order
}
