/**
 * The record that a node has lived in a data directory. One copy is in the directory and one in /etc/skein/nodes, so that an
 * unmounted disk or a deleted folder is not mistaken for a first start (see first-start.ts).
 */

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { removeDurably, writePrivateFile } from '../../mesh/identity/private-file.ts'
import { configDirectory } from '../config/location.ts'

export interface NodeRecord {
  format: 1
  dataDirectory: string
  /** The same without symbolic links. */
  realPath: string
  clusterName: string
  nodeName: string
  /** The node has opened its log. Until then a first start that was interrupted may still begin one. */
  hasLog?: boolean
  /** The configuration file that leads to this node. Absent when only `--data-dir` does, or after `skein uninstall`. */
  configFile?: string
  /** The digest of the join token that the node was last started with. */
  tokenDigest?: string
}

/** The name of the copy in the data directory. */
export const recordName = 'node-record.json'

const recordsDirectory = () => join(configDirectory(), 'nodes')

export const digestOf = (text: string) => createHash('sha256').update(text.trim()).digest('hex').slice(0, 32)

/** The path without symbolic links; the path itself if it does not exist. */
export function realPathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : path
}

/** The record in the data directory. */
export function innerRecord(root: string): NodeRecord | undefined {
  return readRecord(join(root, recordName), root)
}

/** The records of all nodes of this machine, by file. */
export function outerRecords(): Map<string, NodeRecord> {
  const directory = recordsDirectory()
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith('.json')) : []
  const files = names.map((name) => join(directory, name))
  return new Map(files.flatMap((file) => [readRecord(file, '') ?? []].flat().map((record) => [file, record])))
}

/** The records outside a data directory that are about it, by file. */
export function outerRecordsOf(root: string): [string, NodeRecord][] {
  const realPath = realPathOf(root)
  return [...outerRecords()].filter(
    ([file, record]) => file === fileOf(root) || record.dataDirectory === root || record.realPath === realPath,
  )
}

type Facts = Pick<NodeRecord, 'clusterName' | 'nodeName' | 'hasLog' | 'configFile' | 'tokenDigest'>

/** Writes both copies, unless they are up to date. A fact that is not given keeps its value. */
export async function recordNode(root: string, facts: Facts): Promise<void> {
  const { clusterName, nodeName } = facts
  const inner = innerRecord(root)
  const outer = outerRecordsOf(root)
  const common = { format: 1, dataDirectory: root, realPath: realPathOf(root), clusterName, nodeName } as const
  const configFile = facts.configFile ?? outer[0]?.[1].configFile
  const tokenDigest = facts.tokenDigest ?? outer[0]?.[1].tokenDigest
  // Either disk may be full or read-only, and the other copy is still worth having.
  const writes = await Promise.allSettled([
    write(join(root, recordName), { ...common, hasLog: facts.hasLog ?? inner?.hasLog }),
    // Other users read the configuration beside the records.
    mkdir(configDirectory(), { recursive: true, mode: 0o755 }).then(() =>
      write(fileOf(root), { ...common, configFile, tokenDigest }),
    ),
  ])
  for (const result of writes) if (result.status === 'rejected') throw result.reason
  // The data was moved here, or another node has taken over the configuration.
  for (const [file, other] of outerRecords()) {
    const isReplaced = configFile !== undefined && other.configFile === configFile && file !== fileOf(root)
    if (isReplaced) await write(file, { ...other, configFile: undefined })
  }
}

/** The node keeps its data but is no longer installed: its configuration may lead to another node from now on. */
export async function releaseConfiguration(root: string): Promise<void> {
  for (const [file, record] of outerRecordsOf(root)) await write(file, { ...record, configFile: undefined })
}

/** Removes the outer copy, so that the next start on this directory is a first one. Gives whether there was one. */
export async function forgetNode(root: string): Promise<boolean> {
  const records = outerRecordsOf(root)
  for (const [file] of records) await removeDurably(file)
  return records.length > 0
}

function fileOf(root: string): string {
  return join(recordsDirectory(), `${digestOf(root)}.json`)
}

async function write(file: string, record: NodeRecord): Promise<void> {
  const text = `${JSON.stringify(record, undefined, 2)}\n`
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) await writePrivateFile(file, text)
}

function readRecord(file: string, root: string): NodeRecord | undefined {
  if (!existsSync(file)) return undefined
  const unknown = { format: 1, dataDirectory: root, realPath: root, clusterName: '?', nodeName: '?' } as const
  try {
    return { ...unknown, ...JSON.parse(readFileSync(file, 'utf8')) }
  } catch {
    // A damaged record still shows that a node was here.
    return unknown
  }
}
