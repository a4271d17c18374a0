/** Reads all files of a layer, on a thread of its own: to list them, or to compare them with their list. */
import { closeSync, lstatSync, openSync, readdirSync, readFileSync, readSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomicallySync } from '../../../../mesh/file/atomic-file.ts'
import type { LayerFile, LayerTask } from './layer-task.ts'

declare const self: Worker

const chunk = Buffer.alloc(1 << 20)

function hashOf(path: string): string {
  const hasher = new Bun.CryptoHasher('sha256')
  const file = openSync(path, 'r')
  try {
    for (let length = readSync(file, chunk); length > 0; length = readSync(file, chunk))
      hasher.update(chunk.subarray(0, length))
  } finally {
    closeSync(file)
  }
  return hasher.digest('hex')
}

/** Links are not followed, and names that are not UTF-8 left out. */
function* filesOf(folder: string, below = ''): Generator<LayerFile> {
  for (const name of readdirSync(join(folder, below))) {
    const path = join(below, name)
    const stat = lstatSync(join(folder, path), { throwIfNoEntry: false })
    if (stat?.isDirectory()) yield* filesOf(folder, path)
    else if (stat?.isFile()) {
      yield {
        path,
        hash: hashOf(join(folder, path)),
        sizeBytes: stat.size,
        mode: stat.mode & 0o7777,
        uid: stat.uid,
        gid: stat.gid,
      }
    }
  }
}

function isWhole(folder: string, { path, hash }: LayerFile): boolean {
  try {
    return lstatSync(join(folder, path)).isFile() && hashOf(join(folder, path)) === hash
  } catch (error) {
    // Other errors are this process's, and say nothing of the file.
    if (['EMFILE', 'ENFILE', 'ENOMEM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    return false
  }
}

/** A damaged list is deleted, so that it is recorded again. */
function readList(list: string): LayerFile[] {
  const text = readFileSync(list, 'utf8')
  try {
    return JSON.parse(text)
  } catch {
    rmSync(list)
    return []
  }
}

self.onmessage = ({ data: { task, folder, list } }: MessageEvent<LayerTask>) => {
  if (task === 'list') {
    writeAtomicallySync(list, JSON.stringify([...filesOf(folder)]), { sync: 'content' })
    self.postMessage([])
  } else self.postMessage(readList(list).filter((file) => !isWhole(folder, file)))
}
