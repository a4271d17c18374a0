/** Reads the snapshots of a server's images from their files, while the server keeps changing them. */
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  truncateSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import type { Ledger } from '../../agent/feature/data/volumes/copy/ledger.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { libc } from '../../mesh/mirror/service/libc.ts'
import { type Area, combinedBytes, fromCombined } from '../../mesh/mirror/snapshots/areas.ts'
import { decodeChanges, readWindow } from '../../mesh/mirror/snapshots/changes.ts'
import { Snapshots } from '../../mesh/mirror/snapshots/snapshots.ts'
import { run } from '../lab/command.ts'
import type { Server } from '../lab/server.ts'

function areaOf(fd: number, sizeBytes: number): Area {
  return {
    sizeBytes,
    read: async (offset, into) => void into.fill(0, readSync(fd, into, 0, into.length, offset)),
    write: async () => {},
    discard: async () => {},
    async nextData(offset) {
      const found = Number(libc.lseek(fd, offset, 3))
      return found < 0 ? Infinity : found
    },
  }
}

interface StoredImage {
  names: string[]
  newest: string | undefined
  has(snapshot: string, file: string): Promise<boolean>
}

const newestIn = (ledger = '{"versions":[]}'): string | undefined =>
  (JSON.parse(ledger) as Ledger).versions.at(-1)?.name

async function openExt4(folder: string, files: DisposableStack): Promise<StoredImage> {
  const [image, store] = ['image', 'snapshots'].map((name) => files.adopt(openSync(join(folder, name), 'r'), closeSync))
  const { size } = statSync(join(folder, 'image'))
  const areas = { image: areaOf(image!, size), store: areaOf(store!, fromCombined('store', combinedBytes(size))) }
  const snapshots = await Snapshots.open({ ...areas, flush: async () => {} })
  const { snapshots: listed, notes } = snapshots.describe()
  async function has(snapshot: string, file: string): Promise<boolean> {
    const path = files.adopt(`/var/tmp/skein-snapshot-${crypto.randomUUID()}`, rmSync)
    const fd = files.adopt(openSync(path, 'w'), closeSync)
    truncateSync(path, size)
    const buffers: [Buffer, Buffer] = [Buffer.alloc(2 ** 20), Buffer.alloc(2 ** 20)]
    for (let offset: number | undefined = 0; offset !== undefined;) {
      const window = await readWindow(snapshots, { from: 'empty', to: { snapshot }, offset }, buffers)
      for (const change of decodeChanges(window.bytes))
        if (change.type === 'write') writeSync(fd, change.bytes, 0, change.bytes.length, change.offset)
      offset = window.nextOffset
    }
    return (await run(['debugfs', '-c', '-R', `stat /data/${file}`, path])).stdout.startsWith('Inode:')
  }
  return { names: listed.map(({ name }) => name), newest: newestIn(notes.ledger), has }
}

async function openBtrfs(top: string): Promise<StoredImage> {
  const names = readdirSync(join(top, 'snapshots'))
  const has = async (snapshot: string, file: string): Promise<boolean> =>
    existsSync(join(top, 'snapshots', snapshot, file))
  return { names, newest: newestIn(readFileSync(join(top, 'copies.json'), 'utf8')), has }
}

/** Leaves out the images that are being created or deleted. */
async function withImages<T>(server: Server, use: (image: StoredImage) => T[] | Promise<T[]>): Promise<T[]> {
  const { volumeImages } = dataDirectoryAt(server.dataDirectory)
  const results: T[] = []
  for (const name of existsSync(volumeImages) ? readdirSync(volumeImages) : []) {
    using files = new DisposableStack()
    const folder = join(volumeImages, name)
    const opening = existsSync(join(folder, 'snapshots')) ? openExt4(folder, files) : openBtrfs(join(folder, 'mount'))
    results.push(...(await opening.then(use).catch(() => [])))
  }
  return results
}

export const snapshotsOn = (server: Server, pattern: RegExp): Promise<string[]> =>
  withImages(server, ({ names }) => names.filter((name) => pattern.test(name)))

/** For each image that has one, the name of its newest version. */
export const newestVersionsOn = (server: Server): Promise<string[]> =>
  withImages(server, ({ newest }) => (newest ? [newest] : []))

export async function hasCopyOf(server: Server, file: string): Promise<boolean> {
  return (await withImages(server, async ({ newest, has }) => [newest && (await has(newest, file))])).includes(true)
}
