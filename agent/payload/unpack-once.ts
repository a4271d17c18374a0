import { mkdir, open, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackArchive } from './unpack.ts'

/** One hash of the names and contents of all files. */
async function checksumOf(directory: string, marker: string): Promise<string> {
  const hasher = new Bun.CryptoHasher('sha256')
  const entries = await readdir(directory, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
  for (const file of files.filter((one) => one !== marker).sort()) {
    hasher.update(file.slice(directory.length))
    for await (const chunk of Bun.file(file).stream()) hasher.update(chunk)
  }
  return hasher.digest('hex')
}

async function isIntact(directory: string, marker: string): Promise<boolean> {
  const [recorded, actual] = await Promise.all([readFile(marker, 'utf8'), checksumOf(directory, marker)])
  // Earlier releases left the marker empty. A full disk cannot take the checksum, and must not lose the programs.
  if (recorded === '') await writeFile(marker, actual).catch(() => {})
  return recorded === '' || recorded === actual
}

/** Unpacks a nested archive into `directory`. An intact copy of the same archive is reused, which also works on a full disk. */
export async function unpackOnce(path: string, directory: string): Promise<void> {
  const archive = await readFile(path)
  const marker = join(directory, `complete-${Bun.SHA256.hash(archive, 'hex')}`)
  if (await isIntact(directory, marker).catch(() => false)) return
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
    await writeFile(marker, await checksumOf(directory, marker))
  } catch (error) {
    // A partial copy would keep the last free space of a full disk.
    await empty()
    throw error
  }
}
