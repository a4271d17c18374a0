import '../../../../../../test/lab/needs-root.ts'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FilesystemPrograms } from '../../../../../payload/filesystem-programs.ts'
import type { Image, ImageStore, NewImage } from '../image.ts'
import { releaseImages } from '../loop.ts'
import { DiskImageStore } from '../store.ts'

/** The host's programs, because unpacking the payload takes seconds. Whole nodes run the bundled programs. */
export const hostPrograms = async (): Promise<FilesystemPrograms> => ({
  btrfs: ['btrfs'],
  mkfsBtrfs: ['mkfs.btrfs'],
  btrfstune: ['btrfstune'],
  mke2fs: ['mke2fs'],
  resize2fs: ['resize2fs'],
  e2fsck: ['e2fsck'],
})

export interface RealImages {
  directory: string
  store: ImageStore
  /** Creates and mounts an image for a claim of 32 MiB, without `data`. */
  mounted(volume: string, fields?: Partial<NewImage>): Promise<Image>
  /** The store as a restarted agent finds it. */
  reopen(): Promise<ImageStore>
  close(): Promise<void>
}

/** One node's image store in a temporary folder. */
export async function realImages(): Promise<RealImages> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-images-'))
  const reopen = () => DiskImageStore.open(directory, hostPrograms)
  const store = await reopen()
  return {
    directory,
    store,
    reopen,
    async mounted(volume, fields) {
      const claim = { namespace: 'default', name: 'data', uid: 'claim-uid' }
      const image = await store.create({ volume, mode: 'copied', claim, sizeBytes: 32 * 2 ** 20, epoch: 1, ...fields })
      await image.mount()
      return image
    },
    async close() {
      await releaseImages(directory)
      rmSync(directory, { recursive: true })
    },
  }
}
