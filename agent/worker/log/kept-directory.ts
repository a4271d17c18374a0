/** The layout of kept logs: a folder for each pod's UID, with `pod.json` and `CONTAINER.ATTEMPT.FIRST.LAST.SIZE.zst` files. */
import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { type LogFile, logFileId } from './log-file.ts'
import { type PodRecord, parsePodRecord } from './pod-record.ts'
import type { StoredFile } from './retention.ts'

export type KeptFile = LogFile & StoredFile & { podUid: string }

export const recordName = 'pod.json'
export const partialSuffix = '.partial'

export const keptName = ({ container, attempt, firstUs, lastUs, sizeBytes }: LogFile): string =>
  `${[container, attempt, firstUs, lastUs, sizeBytes].join('.')}.zst`

/** The space of a file in whole blocks, with one more block each for its pod's folder and record. */
export const diskBytesOf = (sizeBytes: number): number => (Math.ceil(sizeBytes / 4096) + 2) * 4096

/** Reads one pod's folder, and deletes what a crash has left half written. Rejects if the record is missing or damaged. */
export async function readPodFolder(folder: string): Promise<{ pod: PodRecord; files: KeptFile[] }> {
  const pod = parsePodRecord(await readFile(join(folder, recordName), 'utf8'))
  const podUid = basename(folder)
  const files: KeptFile[] = []
  for (const name of await readdir(folder)) {
    const path = join(folder, name)
    if (name.endsWith(partialSuffix)) await rm(path)
    const [, container, ...numbers] = /^([^.]+)\.(\d+)\.(\d+)\.(\d+)\.(\d+)\.zst$/.exec(name) ?? []
    if (container === undefined) continue
    const [attempt, firstUs, lastUs, sizeBytes] = numbers.map(Number) as [number, number, number, number]
    const { size, mtimeMs } = await stat(path)
    const id = logFileId(podUid, container, attempt, firstUs)
    const stored = { namespace: pod.namespace, diskBytes: diskBytesOf(size), keptMs: Math.min(mtimeMs, Date.now()) }
    files.push({ id, pod, podUid, container, attempt, path, isCompressed: true, firstUs, lastUs, sizeBytes, ...stored })
  }
  return { pod, files }
}
