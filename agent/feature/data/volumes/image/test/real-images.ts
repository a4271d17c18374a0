import '../../../../../../test/lab/needs-root.ts'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../../../mesh/logger/logger.ts'
import { detachDevice } from '../../../../../../mesh/mirror/service/device.ts'
import { until } from '../../../../../../test/lab/until.ts'
import { signal } from '../../../../../payload/processes.ts'
import { MirrorProcess, mirrorProcessesOf } from '../../mirror/node/process.ts'
import type { Image, ImageHost, ImageStore, NewImage } from '../image.ts'
import { deviceFileIn } from '../image-file.ts'
import { releaseImages } from '../loop.ts'
import { DiskImageStore } from '../store/store.ts'

/** btrfs-progs fail if any mounted loop device has lost its mirror process, which other tests kill. A holder would try again. */
const withoutMounts = (program: string): string[] => [
  ...['unshare', '--mount', 'sh', '-ec'],
  'mount -t tmpfs none /proc; mkdir /proc/self; : >/proc/self/mounts; exec "$0" "$@"',
  program,
]

/** Has the host's programs, because unpacking the payload takes seconds. Whole nodes run the bundled programs. */
export const hostOf = (directory: string): ImageHost & { mirrorProcess: MirrorProcess } => ({
  programs: async () => ({
    btrfs: ['btrfs'],
    mkfsBtrfs: withoutMounts('mkfs.btrfs'),
    btrfstune: withoutMounts('btrfstune'),
    mke2fs: ['mke2fs'],
    resize2fs: ['resize2fs'],
    e2fsck: ['e2fsck'],
  }),
  mirrorProcess: new MirrorProcess(`${directory}-mirror`, silentLogger),
})

export const killMirrorProcess = (directory: string): void =>
  signal(mirrorProcessesOf(`${directory}-mirror`), 'SIGKILL')

/** As a reboot does, but without a flush of what only the volumes' filesystems have. */
export async function switchOff(directory: string): Promise<void> {
  killMirrorProcess(directory)
  await until('the mirror process has ended', () => mirrorProcessesOf(`${directory}-mirror`).length === 0)
  for (const name of readdirSync(directory)) await detachDevice(deviceFileIn(join(directory, name)))
  await releaseImages(directory)
  rmSync(`${directory}-mirror`, { recursive: true, force: true })
}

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
  const host = hostOf(directory)
  const reopen = () => DiskImageStore.open(directory, host)
  const store = await reopen()
  return {
    directory,
    store,
    reopen,
    async mounted(volume, fields) {
      const claim = { namespace: 'default', name: 'data', uid: 'claim-uid' }
      const usual = { mode: 'copied', filesystem: 'ext4', claim, sizeBytes: 32 * 2 ** 20, epoch: 1 } as const
      const image = await store.create({ volume, ...usual, ...fields })
      await image.mount()
      return image
    },
    async close() {
      await host.mirrorProcess.stop()
      await switchOff(directory)
      rmSync(directory, { recursive: true })
    },
  }
}
