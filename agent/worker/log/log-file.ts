/** The log files of a node's present and former pods, as a search sees them. */
import { constants, type FileHandle, open } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { timeUsAt } from './log-line.ts'
import type { LogGap } from './lost-logs.ts'
import type { PodRecord } from './pod-record.ts'

export interface LogFile {
  /** Stays the same when the file is rotated or kept. */
  id: string
  pod: PodRecord
  container: string
  /** The restart count of the container. */
  attempt: number
  path: string
  isCompressed: boolean
  /** The time of the first line, in microseconds since 1970. */
  firstUs: number
  /** No line is later. */
  lastUs: number
  /** Without compression. */
  sizeBytes: number
}

/** Lists the log files of the selected pods, and what they have lost. A file that is just being kept may be listed twice. */
export type ListLogFiles = (selects: (pod: PodRecord) => boolean) => Promise<{ files: LogFile[]; gaps: LogGap[] }>

/** The coarsest resolution of file modification times. */
const fileTimeMs = 2000

export const logFileId = (podUid: string, container: string, attempt: number, firstUs: number): string =>
  `${podUid}/${container}.${attempt}.${firstUs}`

/** A pod with a hostPath volume could put a link or a pipe in the place of its log. */
export const openLogFile = (path: string): Promise<FileHandle> =>
  open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)

/** Describes an open file at `CONTAINER/ATTEMPT.log`, or a rotated one. Undefined if it has no line yet. */
export async function describeLogFile(
  handle: FileHandle,
  path: string,
  podUid: string,
  pod: PodRecord,
): Promise<LogFile | undefined> {
  const stat = await handle.stat()
  const attempt = Number(/^(\d+)\.log/.exec(basename(path))?.[1])
  if (!stat.isFile() || stat.size === 0 || Number.isNaN(attempt)) return undefined
  const container = basename(dirname(path))
  const firstUs = await firstTimeUs(handle)
  const lastUs = Math.max(firstUs, Math.ceil(stat.mtimeMs + fileTimeMs) * 1000)
  const id = logFileId(podUid, container, attempt, firstUs)
  return { id, pod, container, attempt, path, isCompressed: false, firstUs, lastUs, sizeBytes: stat.size }
}

/** 0 if the file does not begin with a time, as may happen after a power cut. */
export async function firstTimeUs(handle: FileHandle): Promise<number> {
  const { buffer } = await handle.read(Buffer.alloc(40), 0, 40, 0)
  return Math.max(0, timeUsAt(buffer, 0) ?? 0)
}
