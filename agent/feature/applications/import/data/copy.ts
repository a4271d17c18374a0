import { mkdir, realpath, rename, statfs } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { flushFilesystem } from '../../../../../mesh/program/program.ts'
import { CommandError } from '../../../../framework/command.ts'
import { bytesText, TreeCopy } from '../../../data/volumes/index.ts'
import { type Survey, survey } from './survey.ts'
import { findWriters } from './writers.ts'

/** Stays free for the node's own state. */
const reserveBytes = 256 * 1024 ** 2

export const inUseText = (path: string, writer: string): string =>
  `${path} is in use by ${writer}: stop the source's pods first. Stopping only the k3s or kubelet service leaves them running`

export const stagingPath = (target: string): string => join(dirname(target), `.import-${basename(target)}`)

export async function assertRoom(directory: string, sizeBytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(directory)
  if (bavail * bsize < sizeBytes + reserveBytes)
    throw new CommandError(
      `${directory} has ${bytesText(bavail * bsize)} free, and the copy needs ${bytesText(sizeBytes + reserveBytes)}: free some space, or use another disk`,
    )
}

function surveyAtRest(path: string): Survey {
  const found = survey(path, findWriters())
  if (found.writer) throw new CommandError(inUseText(path, found.writer))
  return found
}

/**
 * Copies a directory that nothing writes to. The target appears only when it is complete and on disk. After an interruption,
 * the next call compares the partial copy and writes what differs.
 */
export async function copyAtRest(
  path: string,
  target: string,
  progress?: (readBytes: number, sizeBytes: number) => void,
): Promise<Survey> {
  const source = await realpath(path)
  if (`${await realpath(dirname(target))}/`.startsWith(join(source, '/')))
    throw new CommandError(`${target} is inside ${path}: choose another directory`)
  const before = surveyAtRest(source)
  const staging = stagingPath(target)
  await mkdir(staging, { recursive: true, mode: 0o700 })
  await assertRoom(dirname(target), before.sizeBytes - survey(staging).sizeBytes)
  await new TreeCopy(source, staging).run({
    signal: new AbortController().signal,
    progress: (readBytes) => progress?.(readBytes, before.sizeBytes),
  })
  if (surveyAtRest(source).version !== before.version)
    throw new CommandError(`${path} changed during the copy: stop whatever writes to it`)
  if (survey(staging).fingerprint !== before.fingerprint)
    throw new CommandError(`the file system of ${target} does not keep owners, modes or times: use another disk`)
  await flushFilesystem(staging).catch((error: Error) => Promise.reject(new CommandError(error.message)))
  await rename(staging, target)
  await syncDirectory(dirname(target))
  return before
}

/** Reports a long copy every few seconds. */
export function progressReporter(report: (line: string) => void): (readBytes: number, sizeBytes: number) => void {
  let reportedMs = performance.now()
  return (readBytes, sizeBytes) => {
    if (performance.now() - reportedMs < 5000) return
    reportedMs = performance.now()
    report(`  ${bytesText(readBytes)} of ${bytesText(sizeBytes)}`)
  }
}
