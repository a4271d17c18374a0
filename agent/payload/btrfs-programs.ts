import { join } from 'node:path'
import { unpackOnce } from './unpack-once.ts'

/** A nested archive in the payload, so that a node without volume images never unpacks btrfs-progs. */
export const btrfsArchive = 'btrfs.tar.zst'

/** The command that runs each program. */
export type BtrfsPrograms = Record<'btrfs' | 'mkfs' | 'tune', string[]>

/** Unpacks btrfs-progs with their libraries and loader into `directory`. */
export async function unpackBtrfs(payload: { path(name: string): string }, directory: string): Promise<BtrfsPrograms> {
  await unpackOnce(payload.path(btrfsArchive), directory)
  const loader = [join(directory, 'bin/skein-btrfs'), '--library-path', join(directory, 'lib')]
  const commandOf = (name: string) => [...loader, join(directory, 'bin', name)]
  return { btrfs: commandOf('btrfs'), mkfs: commandOf('mkfs.btrfs'), tune: commandOf('btrfstune') }
}
