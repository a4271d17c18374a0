/**
 * A small JSON file inside an image. btrfs never overwrites a block in place, so a power cut leaves either the old or the new block.
 * A file of exactly one block can therefore be replaced with one sync, where a rename needs two. Other filesystems do not promise this.
 */
import { constants } from 'node:fs'
import { type FileHandle, open, readFile } from 'node:fs/promises'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import { writeAtomically } from '../../../../../mesh/file/atomic-file.ts'

const blockBytes = 4096
/** A reader must see neither half of a write, nor one that fails. */
const files = new KeyedMutex()

/** The text may end in spaces. */
export const readBlockFile = (path: string): Promise<string> => files.run(path, () => readFile(path, 'utf8'))

/** The text is on disk when the promise resolves. A text that is longer than a block takes two syncs. */
export function writeBlockFile(path: string, text: string): Promise<void> {
  const content = Buffer.alloc(Math.max(blockBytes, Buffer.byteLength(text)), ' ')
  content.write(text)
  return files.run(path, async () => {
    if (content.length > blockBytes || !(await overwrite(path, content))) await writeAtomically(path, content)
  })
}

/** Returns false unless the file has exactly one block. */
async function overwrite(path: string, block: Buffer): Promise<boolean> {
  // With a separate sync, an agent that is killed in between would later read a text that is not on disk.
  await using file = await open(path, constants.O_RDWR | constants.O_DSYNC).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
    return undefined
  })
  const old = await file?.readFile()
  if (!file || old?.length !== blockBytes) return false
  try {
    await writeBlock(file, block)
    return true
  } catch (error) {
    // The page cache would keep the text that was not stored. This restores the old one, even if it fails too.
    await writeBlock(file, old).catch(() => {})
    throw error
  }
}

async function writeBlock(file: FileHandle, block: Buffer): Promise<void> {
  const { bytesWritten } = await file.write(block, 0, blockBytes, 0)
  if (bytesWritten !== blockBytes) throw new Error(`only ${bytesWritten} bytes of a block were written`)
}
