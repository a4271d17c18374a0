import { existsSync } from 'node:fs'
import { mkdir, open, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackArchive } from './unpack.ts'

/** Unpacks a nested archive into `directory`. A complete copy of the same archive is reused, which also works on a full disk. */
export async function unpackOnce(path: string, directory: string): Promise<void> {
  const archive = await readFile(path)
  const marker = join(directory, `complete-${Bun.SHA256.hash(archive, 'hex')}`)
  if (existsSync(marker)) return
  const empty = async (): Promise<void> => {
    await new OwnDirectory(dirname(directory)).remove(directory)
    await mkdir(directory, { mode: 0o700 })
  }
  await empty()
  try {
    await unpackArchive({ path, offsetBytes: 0, sizeBytes: archive.length }, directory)
    for (const name of await readdir(directory, { recursive: true })) {
      const file = await open(join(directory, name))
      await file.sync().finally(() => file.close())
    }
    await writeFile(marker, '')
  } catch (error) {
    // A partial copy would keep the last free space of a full disk.
    await empty()
    throw error
  }
}
