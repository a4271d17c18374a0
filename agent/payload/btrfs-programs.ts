import { existsSync } from 'node:fs'
import { mkdir, open, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackArchive } from './unpack.ts'

/** A nested archive in the payload, so that a node without volume images never unpacks btrfs-progs. */
export const btrfsArchive = 'btrfs.tar.zst'

/** The command that runs each program. */
export type BtrfsPrograms = Record<'btrfs' | 'mkfs', string[]>

/**
 * Unpacks btrfs-progs with their libraries and loader into `directory`. A complete copy of the same archive is reused, so
 * that volumes can be mounted while the disk is full.
 */
export async function unpackBtrfs(payload: { path(name: string): string }, directory: string): Promise<BtrfsPrograms> {
  const path = payload.path(btrfsArchive)
  const archive = await readFile(path)
  const marker = join(directory, `complete-${Bun.SHA256.hash(archive, 'hex')}`)
  if (!existsSync(marker)) {
    await new OwnDirectory(dirname(directory)).remove(directory)
    await mkdir(directory, { mode: 0o700 })
    await unpackArchive({ path, offsetBytes: 0, sizeBytes: archive.length }, directory)
    for (const name of await readdir(directory, { recursive: true })) {
      const file = await open(join(directory, name))
      await file.sync().finally(() => file.close())
    }
    await writeFile(marker, '')
  }
  const loader = [join(directory, 'bin/skein-btrfs'), '--library-path', join(directory, 'lib')]
  return { btrfs: [...loader, join(directory, 'bin/btrfs')], mkfs: [...loader, join(directory, 'bin/mkfs.btrfs')] }
}
