/** For the agent, while the mirror process does not have the volume open. */
import { randomUUID } from 'node:crypto'
import { open, stat } from 'node:fs/promises'
import { writeAtomically } from '../../file/atomic-file.ts'
import { MirrorError } from '../error.ts'
import { geometryFor, maxImageBytes } from '../geometry.ts'
import { decodeHeader, type Header, headerBytes, headerOffsets } from '../header.ts'
import { formatMetadata, type NewImage } from '../replica.ts'
import { combinedBytes } from '../snapshots/areas.ts'
import type { VolumeFiles } from './control.ts'
import { libc } from './libc.ts'

/** FS_IOC_GETFLAGS, FS_IOC_SETFLAGS and FS_NOCOW_FL. */
const [getFlags, setFlags, noCopyOnWrite] = [0x80086601, 0x40086602, 0x800000]

/** Otherwise an update would need free space. Works only on an empty file, and only btrfs has the flag. */
function disableCopyOnWrite(fd: number): void {
  const flags = new Int32Array(2)
  if (libc.ioctl(fd, getFlags, flags) === 0) libc.ioctl(fd, setFlags, Int32Array.of(flags[0]! | noCopyOnWrite, 0))
}

/** Gives the image a new identity and no history. Its size follows from that of the image file. */
export async function createMetadata(
  files: VolumeFiles,
  image: Omit<NewImage, 'geometry' | 'imageId'>,
): Promise<Header> {
  const { volumeId, isConsistent, isOutdated = false, isAlone = false, epoch = 0 } = image
  const { size } = await stat(files.image)
  const geometry = files.store ? geometryFor(combinedBytes(size), combinedBytes(maxImageBytes)) : geometryFor(size)
  await writeAtomically(files.metadata, async (file) => {
    disableCopyOnWrite(file.fd)
    const metadata = { write: (_: number, bytes: Uint8Array) => file.writeFile(bytes), sync: async () => {} }
    await formatMetadata(metadata, {
      volumeId,
      geometry,
      imageId: randomUUID(),
      isConsistent,
      isOutdated,
      isAlone,
      epoch,
    })
  })
  return (await readHeader(files.metadata))!
}

/** Undefined if there is no file. Rejects with `unreadable` if both copies are damaged. */
export async function readHeader(metadataPath: string): Promise<Header | undefined> {
  await using file = await open(metadataPath, 'r').catch((error) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  )
  if (!file) return undefined
  // A process that died may have left a header in the cache that a power cut would take back.
  await file.datasync()
  for (const offset of headerOffsets) {
    const header = decodeHeader((await file.read(Buffer.alloc(headerBytes), 0, headerBytes, offset)).buffer)
    if (header) return header
  }
  throw new MirrorError('unreadable', `${metadataPath} is damaged; create it again, and resynchronize`)
}
