import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import { unpackRestic } from '../../../../../payload/restic-program.ts'
import { releaseFileIn, releaseRecorded } from '../capture/hooks.ts'
import type { DiskContext } from './context.ts'

/** Cleans up after an agent that was killed during a backup or restore. Returns the function that unpacks restic once. */
export async function openWorkspace(context: DiskContext): Promise<() => Promise<string>> {
  const { directory, socketDirectory, storage, payload, log } = context
  for (const error of await releaseRecorded(releaseFileIn(directory), context.exec)) {
    log.warn('a pod was not released after an interrupted backup', { error })
  }
  await mkdir(directory, { recursive: true, mode: 0o700 })
  for (const left of [socketDirectory, join(directory, 'spool'), join(storage, '.restore')].filter(existsSync)) {
    await new OwnDirectory(dirname(left)).remove(left)
  }
  await mkdir(socketDirectory, { mode: 0o700 })
  let unpacked: Promise<string> | undefined
  return () => {
    if (!payload) throw new Error('this executable was built without its payload, so it has no restic')
    unpacked ??= unpackRestic(payload, join(directory, 'program')).catch((error) => {
      unpacked = undefined
      throw error
    })
    return unpacked
  }
}
