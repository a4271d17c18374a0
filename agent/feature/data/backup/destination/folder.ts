import { createReadStream, type Dirent } from 'node:fs'
import { type FileHandle, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory, writeAtomically } from '../../../../../mesh/file/atomic-file.ts'
import { type Destination, parentsOf, partialName } from './destination.ts'

const ignoring =
  (code: string) =>
  (error: NodeJS.ErrnoException): undefined => {
    if (error.code !== code) throw error
  }

/**
 * Never creates the folder. It may be missing because a disk is not mounted, and copies would then go to the wrong
 * disk.
 */
export function folderAt(path: string): Destination {
  const remove = (name: string) => rm(join(path, name), { force: true })
  const entriesOf = (folder: string): Promise<Dirent[]> =>
    readdir(join(path, folder), { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
      if (folder === '') throw new Error('there is no such folder: create it, or mount its disk')
      return []
    })
  return {
    folders: async (folder) => (await entriesOf(folder)).filter((entry) => entry.isDirectory()).map(({ name }) => name),
    sizeOf: (name) => stat(join(path, name)).then(({ size }) => size, ignoring('ENOENT')),
    async list(folder = '') {
      const files = []
      for (const { name } of await entriesOf(folder)) {
        // It may have been removed meanwhile.
        const found = await stat(join(path, folder, name)).catch(() => undefined)
        if (found?.isFile()) files.push({ name, sizeBytes: found.size })
      }
      return files
    },
    async *read(name, range) {
      yield* createReadStream(join(path, name), range && { start: range.start, end: range.end - 1 })
    },
    async write(name, chunks) {
      for (const parent of parentsOf(name)) {
        const folder = join(path, parent)
        await mkdir(folder, 0o700).then(() => syncDirectory(dirname(folder)), ignoring('EEXIST'))
      }
      const fill = async (file: FileHandle) => {
        for await (const chunk of chunks) await file.writeFile(chunk)
      }
      await writeAtomically(join(path, name), fill, { temporary: join(path, partialName(name)) })
    },
    remove,
  }
}
