import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackOnce } from './unpack-once.ts'

/** A nested archive in the payload, so that a node without volume images never unpacks these programs. */
export const filesystemArchive = 'filesystem.tar.zst'

/** The command that runs each program. None reads the host's `mke2fs.conf` or `e2fsck.conf`. */
export type FilesystemPrograms = Record<
  'btrfs' | 'mkfsBtrfs' | 'btrfstune' | 'mke2fs' | 'resize2fs' | 'e2fsck',
  string[]
>

/** Unpacks e2fsprogs and btrfs-progs with their libraries and loader into `directory`. */
export async function unpackFilesystemPrograms(
  payload: { path(name: string): string },
  directory: string,
): Promise<FilesystemPrograms> {
  // Releases up to 0.6.0 unpacked btrfs-progs beside it.
  await new OwnDirectory(dirname(directory)).remove(join(dirname(directory), 'btrfs-progs'))
  await unpackOnce(payload.path(filesystemArchive), directory)
  const loader = [join(directory, 'bin/skein-fs'), '--library-path', join(directory, 'lib')]
  const commandOf = (name: string): string[] => [...loader, join(directory, 'bin', name)]
  return {
    btrfs: commandOf('btrfs'),
    mkfsBtrfs: commandOf('mkfs.btrfs'),
    btrfstune: commandOf('btrfstune'),
    mke2fs: ['env', `MKE2FS_CONFIG=${join(directory, 'mke2fs.conf')}`, ...commandOf('mke2fs')],
    resize2fs: commandOf('resize2fs'),
    e2fsck: ['env', 'E2FSCK_CONFIG=/dev/null', ...commandOf('e2fsck')],
  }
}
