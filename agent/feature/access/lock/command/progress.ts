import { readdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import { realPathOf } from '../../../../cluster/node-record.ts'
import { CommandError } from '../../../../framework/command.ts'
import { dataDirectoryAt, isLocked } from '../../../../framework/data-directory.ts'
import { readStatus } from '../../../../framework/status.ts'
import { isOpen } from '../disk/mounting.ts'
import { hasHeader, readHeader } from '../state/header.ts'
import { readOutcome } from '../state/outcome.ts'
import type { LockReport, LockStatus } from '../state/rpc.ts'

const pollMs = 200
const restartMs = 120_000

/** From the node if it runs, and otherwise from the disk. */
export async function readLockStatus(dataDir: string): Promise<LockStatus> {
  const { root, statusSocket } = dataDirectoryAt(resolve(dataDir))
  const { lock } = (await readStatus(statusSocket)) ?? {}
  if (lock !== undefined) return lock
  if (!hasHeader(root) && !isLocked(root)) {
    // Throws for a wrong path, or a user who may not look.
    await readdir(root)
    return { state: 'unencrypted', unlockers: [] }
  }
  const unlockers = (await readHeader(root)).slots.map(({ method, source }) => ({ method, source }))
  if (isOpen(realPathOf(root))) return { state: 'unlocked', unlockers }
  return isLocked(root) ? { state: 'locked', unlockers } : { state: 'encrypting', step: 'start the node', unlockers }
}

/** Follows the node through its restart and conversion. Throws if the conversion failed. */
export async function awaitConversion(dataDir: string, report: (step: string) => void): Promise<LockReport> {
  const { root, statusSocket } = dataDirectoryAt(resolve(dataDir))
  let reported: string | undefined
  for (let seenMs = performance.now(); performance.now() - seenMs < restartMs; await Bun.sleep(pollMs)) {
    // A node that flushes its disk responds late.
    const status = await readStatus(statusSocket).catch(() => ({ lock: undefined }))
    if (status === undefined) continue
    seenMs = performance.now()
    const { lock } = status
    if (lock?.step !== undefined && lock.step !== reported) report(lock.step)
    reported = lock?.step ?? reported
    if (lock?.state === 'encrypting') continue
    const failure = readOutcome(root, 'failure')
    if (failure !== undefined) throw new CommandError(failure)
    if (lock?.state === 'unlocked') return { lock, remnants: readOutcome(root, 'remnants') }
    if ('ready' in status && status.ready && !hasHeader(root))
      throw new CommandError("nothing was encrypted: see the node's log")
  }
  throw new CommandError('the node has stopped: see its log. The encryption continues at its next start')
}
