import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readRecord } from '../../image/record.ts'

/** Why release 0.6.0 must not return to the node that has this directory of images. Undefined if it may. */
export async function volumeRollbackObstacle(directory: string): Promise<string | undefined> {
  // A missing directory and a damaged record are the same to both releases.
  const folders = await readdir(directory).catch(() => [])
  const records = await Promise.all(folders.map((name) => readRecord(join(directory, name)).catch(() => undefined)))
  const claims = records.flatMap((record) => (record && record.format > 1 ? record.claim : []))
  const names = new Set(claims.map(({ namespace, name }) => `${namespace}/${name}`).sort())
  if (names.size === 0) return undefined
  // The status of an upgrade keeps 300 characters, so the names come last.
  return `run skein upgrade start again, because the previous release cannot open the new volumes or mirrors of ${[...names].join(', ')}`
}
