/** Changes that wait for quorum. Each has its own file, so `skein kubeconfig` can add a change without a running node. */
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readPrivateFile, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { keyOf, type UserChange } from './records.ts'

const pathOf = (directory: string, change: UserChange) =>
  join(directory, `${hash('sha256', keyOf(change))}-${change.value.timeMs}.json`)

export const writePending = (directory: string, change: UserChange): Promise<void> =>
  writePrivateFile(pathOf(directory, change), JSON.stringify(change))

export const removePending = (directory: string, change: UserChange): Promise<void> =>
  rm(pathOf(directory, change), { force: true })

export async function readPending(directory: string, log: Logger): Promise<UserChange[]> {
  const changes: UserChange[] = []
  for (const name of existsSync(directory) ? await readdir(directory) : []) {
    if (!name.endsWith('.json')) continue
    const path = join(directory, name)
    try {
      const text = await readPrivateFile(path)
      if (text === undefined) continue
      const change: UserChange = JSON.parse(text)
      if (pathOf(directory, change) !== path) throw new Error('its content does not match its name')
      changes.push(change)
    } catch (error) {
      log.error('ignoring a damaged file: delete it, and check skein user list', { path, error: String(error) })
    }
  }
  return changes
}
