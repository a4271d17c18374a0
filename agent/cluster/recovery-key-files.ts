/** The files to which Skein writes a recovery key, and the search for those that are still on a server. */

import { appendFile, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { syncDirectory } from '../../mesh/file/atomic-file.ts'
import type { RecoveryKey } from '../../mesh/identity/recovery-key.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import { PeerCall, type Peers } from '../framework/peer-rpc.ts'

export interface KeyFiles {
  node: string
  paths: string[]
}

export const keyFilesCall = new PeerCall<object, string[]>('recovery-key-files', 5000)

const maxCheckedFiles = 10

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error
}

/** Writes the key durably to the new file that `--recovery-key-file` names. */
export async function writeKeyFile(path: string, { text }: RecoveryKey): Promise<void> {
  try {
    await writeFile(path, `${text}\n`, { flag: 'wx', mode: 0o600, flush: true })
    await syncDirectory(dirname(path))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const problem = code === 'EEXIST' ? 'already exists: specify a new file' : `cannot be written: ${message}`
    throw new Error(`--recovery-key-file ${path} ${problem}`)
  }
}

/** Remembers that a file on this server has a recovery key. */
export function recordKeyFile({ recoveryKeyPaths }: DataDirectory, path: string): Promise<void> {
  return appendFile(recoveryKeyPaths, `${resolve(path)}\n`, { mode: 0o600, flush: true })
}

/** Overwrites and deletes the key in the data directory. */
export async function eraseKeyFile({ recoveryKey }: DataDirectory): Promise<void> {
  await writeFile(recoveryKey, Buffer.alloc(512), { flag: 'r+', flush: true }).catch(ignoreMissing)
  await rm(recoveryKey, { force: true })
}

/** The recovery key files that were written on this server, or used for its restore, and still exist. Their content is not read. */
export async function remainingKeyFiles({ recoveryKey, recoveryKeyPaths }: DataDirectory): Promise<string[]> {
  const recorded = (await readFile(recoveryKeyPaths, 'utf8').catch(ignoreMissing)) ?? ''
  const paths = [...new Set([recoveryKey, ...recorded.split('\n').filter(Boolean).slice(-maxCheckedFiles)])]
  const files = await Promise.all(paths.map((path) => stat(path).catch(ignoreMissing)))
  return paths.filter((_, index) => files[index]?.size)
}

/** Asks this node and the linked full peers. `silent` names the peers that did not respond. */
export async function findKeyFiles(
  peers: Peers,
  directory: DataDirectory,
): Promise<{ found: KeyFiles[]; silent: string[] }> {
  const results = await keyFilesCall.askAll(peers, {}, () => remainingKeyFiles(directory))
  return {
    found: results.flatMap((one) =>
      'response' in one && one.response.length > 0 ? { node: one.peer.name, paths: one.response } : [],
    ),
    silent: results.flatMap(({ peer, error }) => (error ? peer.name : [])),
  }
}

/** Why disk encryption and the first backup destination must wait. Undefined if they need not. */
export function keyFilesObstacle(found: readonly KeyFiles[]): string | undefined {
  if (found.length === 0) return undefined
  const places = found.map(({ node, paths }) => `${paths.join(' and ')} on ${node}`).join(', and in ')
  return `the recovery key is still in ${places}, and would be lost or stolen with that server: store the key outside the cluster, delete the file with shred -u, and try again`
}

/** Only a cluster of an earlier release has none, until its upgrade is confirmed. */
export const noRecoveryKeyReason =
  'this cluster has no recovery key yet: run skein upgrade confirm, or skein keys rotate --recovery-key-file FILE'
