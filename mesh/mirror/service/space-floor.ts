import { statfsSync } from 'node:fs'
import { libc } from './libc.ts'

const seekHole = 4
const [floorShare, maxFloorBytes] = [0.02, 2 ** 30]
/** Many files share the disk, so each may use only a part of its room between two measurements. */
const allowanceShare = 1 / 16
const allowanceMs = 1000

/**
 * Keeps a sparse file from taking the last of its disk. The agent needs that space for its log: without the agent, nobody could
 * fence a full standby, report the problem or purge a volume. A file that is opened on a full disk may use half of that space, so that
 * its filesystem can be mounted, and a person can delete files in it.
 */
export class SpaceFloor {
  readonly #fd: number
  #allowedBytes = 0
  #measuredMs = 0
  /** At some time since the file was opened, the disk had clearly more room than the floor. */
  #hasHadRoom = false

  constructor(fd: number) {
    this.#fd = fd
  }

  /** Throws `ENOSPC` if the disk is nearly full and the range has a hole. */
  admit(offset: number, length: number): void {
    this.#allowedBytes -= length
    if (this.#allowedBytes >= 0 && performance.now() - this.#measuredMs < allowanceMs) return
    const { bavail, blocks, bsize } = statfsSync(`/proc/self/fd/${this.#fd}`)
    const floorBytes = Math.min(blocks * bsize * floorShare, maxFloorBytes)
    this.#hasHadRoom ||= bavail * bsize > 1.25 * floorBytes
    const roomBytes = bavail * bsize - (this.#hasHadRoom ? floorBytes : floorBytes / 2) - length
    this.#allowedBytes = roomBytes * allowanceShare
    this.#measuredMs = performance.now()
    if (roomBytes >= 0 || Number(libc.lseek(this.#fd, offset, seekHole)) >= offset + length) return
    throw Object.assign(new Error('the disk is nearly full'), { code: 'ENOSPC' })
  }
}
