import { open } from 'node:fs/promises'
import { isOpen } from '../../agent/feature/access/lock/disk/mounting.ts'
import { kernelHasFscrypt } from '../../agent/feature/access/lock/disk/obstacles.ts'
import { nextData } from '../../agent/feature/data/volumes/index.ts'
import { output, run } from './command.ts'
import { SmallDisk } from './small-disk.ts'

export const hasFscrypt: boolean = kernelHasFscrypt()

export const mountEncryptable = (directory: string, sizeMb: number): Promise<SmallDisk> =>
  SmallDisk.mount(directory, sizeMb, ['-O', 'encrypt', '-b', '4096'])

/** Removes the mount that unlocking has added, if there is one. */
export async function unmountUnlocked(directory: string): Promise<void> {
  if (isOpen(directory)) await output(['umount', '-l', directory])
}

/** How often each text occurs in the raw image of the `SmallDisk` at a directory. */
export async function countOnDisk(directory: string, texts: string[]): Promise<number[]> {
  await run(['sync', '-f', directory])
  const counts = texts.map(() => 0)
  const chunkBytes = 1 << 22
  const buffer = Buffer.alloc(chunkBytes + 256)
  await using image = await open(`${directory}.img`)
  for (let offset = nextData(image.fd, 0); Number.isFinite(offset); offset = nextData(image.fd, offset + chunkBytes)) {
    const chunk = buffer.subarray(0, (await image.read(buffer, 0, buffer.length, offset)).bytesRead)
    for (const [index, text] of texts.entries())
      for (let at = chunk.indexOf(text); at >= 0 && at < chunkBytes; at = chunk.indexOf(text, at + 1)) counts[index]!++
  }
  return counts
}
