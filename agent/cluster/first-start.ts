/** Only the very first start on a data directory creates a cluster. Later, missing state stops the node with advice. */

import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import type { Keyring } from '../../mesh/identity/keyring.ts'
import { parseToken } from '../../mesh/identity/token.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { assertUnlocked, type DataDirectory, dataDirectoryAt, isLocked } from '../framework/data-directory.ts'
import type { NodeAssignment } from './assignment/node-assignment.ts'
import type { MemberOptions } from './flags.ts'
import { digestOf, innerRecord, type NodeRecord, outerRecords, outerRecordsOf, recordNode } from './node-record.ts'
import { assertNoPeerToken, assertTokenNotRemoved, findToken, isToken } from './token-source.ts'

/** Whether a start resumes its cluster, joins one or creates one. */
export type StartMode = 'resumes' | 'joins' | 'creates'

type EntryOptions = Pick<MemberOptions, 'dataDirectory' | 'join' | 'configFile'> & { disablesWorker?: boolean }

/** Whether the directory holds the keys of a cluster member. */
export function isMember({ keyring, roster, assignment }: DataDirectory): boolean {
  return (existsSync(keyring) || existsSync(roster)) && existsSync(assignment)
}

/** Whether the directory belongs to an edge node, or will once the node has joined with its token. */
export async function startsAsEdge(options: EntryOptions, directory: DataDirectory): Promise<boolean> {
  if (existsSync(directory.keyring)) return false
  if (existsSync(directory.roster)) return true
  // The join reports a token that cannot be read.
  const token = await tokenOf(options, directory).catch(() => undefined)
  return isToken(token) && parseToken(token).role === 'edge'
}

/** The paths of the replicated log and of the state database, as far as they exist. */
export function storedState({ operationsLog, view }: DataDirectory): string[] {
  const hasLog = existsSync(operationsLog) && readdirSync(operationsLog).some((name) => name !== 'lost+found')
  return [...(hasLog ? [operationsLog] : []), ...(existsSync(view) ? [dirname(view)] : [])]
}

/**
 * What a start with these options would do. Throws, with advice, where it would mistake lost state for a first start. Writes
 * nothing, since the directory may be an empty mount point. A lost log is noticed later, when it is opened: see `hadLog`.
 */
export async function plannedStartMode(options: EntryOptions): Promise<StartMode> {
  const directory = dataDirectoryAt(options.dataDirectory)
  const { root, nodeKey, keyring, assignment } = directory
  assertUnlocked(root)
  if (options.disablesWorker) await assertNeedsNoWorker(options, directory)
  // A restore or recovery that was interrupted brings its own keys.
  if (existsSync(join(dirname(directory.view), 'next', 'life.json'))) return 'resumes'
  const state = storedState(directory)
  if (isMember(directory)) {
    // After a restore there is neither a log nor a node key yet.
    const isRestored = existsSync(keyring) && !state.includes(directory.operationsLog)
    if (existsSync(nodeKey) || isRestored) return 'resumes'
    throw new Error(missingFiles(directory, [nodeKey]))
  }
  const missing = [keyring, assignment].filter((file) => !existsSync(file))
  if (state.length > 0 || innerRecord(root) !== undefined || existsSync(directory.servingCertificate)) {
    throw new Error(missingFiles(directory, missing))
  }
  const token = await tokenOf(options, directory)
  // A join writes the assignment before the keyring, and is repeated if it was interrupted in between.
  if (token === undefined && existsSync(assignment)) throw new Error(missingFiles(directory, missing))
  // A new token means that the user wants the node to join again. The token that it always starts with does not.
  const stands = ({ tokenDigest }: NodeRecord) => !isToken(token) || tokenDigest === digestOf(token)
  const here = outerRecordsOf(root).find(([, record]) => stands(record))
  if (here !== undefined) throw new Error(missingData(root, ...here))
  const { configFile } = options
  const elsewhere = [...outerRecords().values()].find(
    (record) => configFile !== undefined && record.configFile === configFile && stands(record),
  )
  if (elsewhere !== undefined) throw new Error(otherDirectory(root, elsewhere))
  if (await startsAsEdge(options, directory)) await assertNoPeerToken(process.execPath)
  if (token !== undefined) return 'joins'
  assertTokenNotRemoved(process.execPath)
  return 'creates'
}

/** Containers outlive the agent, so those of a former worker would keep running beside their replacements. */
async function assertNeedsNoWorker(options: EntryOptions, directory: DataDirectory): Promise<void> {
  if (await startsAsEdge(options, directory))
    throw new Error('an edge node only runs pods: remove --disable-worker, or join as a full peer')
  if (existsSync(join(directory.worker, 'pods')))
    throw new Error(
      'this node has run a worker, and may still have pods and volumes: remove --disable-worker, and drain the node instead',
    )
}

/**
 * The data directory of an existing node on this machine: `configured`, or one that was started by hand or restored
 * elsewhere. A user who names no directory more likely means that node than a second cluster.
 */
export function otherNode(configured: string): string | undefined {
  const known = [configured, ...[...outerRecords().values()].map((record) => record.dataDirectory)]
  return known.find((each) => each !== '' && (isMember(dataDirectoryAt(each)) || isLocked(each)))
}

/** Why no cluster is created in `root` while the node of `otherNode` exists. */
export function otherNodeReason(root: string, other: string): string {
  return `${root} holds no node, but ${other} does. To run that node, add --data-dir ${shellWord(other)}. To create a new cluster, add --data-dir ${shellWord(root)}`
}

/** Whether a member has a join token that it was not started with before. Somebody then expects it to join, and it will not. */
export async function hasUnusedToken(options: EntryOptions): Promise<boolean> {
  const directory = dataDirectoryAt(options.dataDirectory)
  const token = isMember(directory) ? await tokenOf(options, directory).catch(() => undefined) : undefined
  return isToken(token) && !outerRecordsOf(directory.root).some(([, record]) => record.tokenDigest === digestOf(token))
}

/**
 * Whether a log has ever been opened in this directory. Releases without node records are recognized by the API's
 * certificate, which is written after the log is open. Always false after a restore or recovery: that generation starts
 * its log from a stored state, and a lost log is detected there.
 */
export function hadLog(directory: DataDirectory, keyring: Keyring): boolean {
  if (keyring.operations.generation > 1) return false
  return innerRecord(directory.root)?.hasLog === true || existsSync(directory.servingCertificate)
}

export interface RecordSources {
  options: EntryOptions
  directory: DataDirectory
  assignment: NodeAssignment
  log: Logger
}

/** Records that the node is in its cluster. A full or read-only disk is a warning: it must not keep the node from running. */
export async function recordMembership(
  { options, directory, assignment, log }: RecordSources,
  hasLog?: true,
): Promise<void> {
  // A member needs no token, so one that cannot be read does not matter.
  const token = await tokenOf(options, directory).catch(() => undefined)
  const tokenDigest = isToken(token) ? digestOf(token) : undefined
  try {
    await recordNode(directory.root, { ...assignment, configFile: options.configFile, tokenDigest, hasLog })
  } catch (error) {
    log.warn('the node record cannot be written, so a missing data disk may be mistaken for a first start', {
      error: (error as Error).message,
    })
  }
}

async function tokenOf(options: EntryOptions, { joinToken }: DataDirectory): Promise<string | undefined> {
  const sources = { flag: options.join.token, env: process.env, installed: joinToken, executable: process.execPath }
  return (await findToken(sources))?.text
}

const shellWord = (path: string) => (/^[\w./@:+-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`)

const startingAnew = (root: string) =>
  `run skein uninstall --state --data-dir ${shellWord(root)}, which keeps volumes, images and backups; then restore a backup, join a cluster or create a new one`

function missingFiles(directory: DataDirectory, files: string[]): string {
  const { root } = directory
  const names = files.map((file) => relative(root, file)).join(' and ')
  const remains = storedState(directory).map((path) => `${relative(root, path)}/`)
  const left = remains.length === 0 ? '' : ` (it still has ${remains.join(' and ')})`
  return `${root} belongs to an existing node${left}, but ${names} ${files.length > 1 ? 'are' : 'is'} missing. No new cluster is created. Mount the disk or put the files back. If they are lost, ${startingAnew(root)}`
}

function missingData(root: string, file: string, { nodeName, clusterName }: NodeRecord): string {
  return `${root} held node ${nodeName} of cluster ${clusterName} (recorded in ${file}), but its data is missing. No new cluster is created. If the data is on another disk, mount it. If it is lost or you deleted it on purpose, ${startingAnew(root)}`
}

function otherDirectory(root: string, { nodeName, clusterName, dataDirectory }: NodeRecord): string {
  return `this server is node ${nodeName} of cluster ${clusterName} with its data in ${dataDirectory}, but the data directory would now be ${root}, which holds no node. No new cluster is created. Set data-dir to ${dataDirectory}, or stop the node and move its data first. To give that node up, ${startingAnew(dataDirectory)}`
}
