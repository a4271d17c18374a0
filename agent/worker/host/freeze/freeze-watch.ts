/**
 * Ends the deadlock of a program that freezes all file systems in the wrong order.
 *
 * qemu-guest-agent before 10.0 freezes each line of the mount table, from the last to the first. A bind mount of the host's disk
 * that is newer than a volume's mount makes it freeze that disk first. It then waits for ever for the volume, which cannot
 * flush to its image. So the watch thaws the disk. The program freezes it again when it reaches the disk's own, earlier line.
 *
 * No order of mounts prevents this: containerd and CSI drivers add bind mounts at any time, and the program skips a volume
 * that is frozen for a snapshot at that moment.
 */
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { startThread } from '../../../../mesh/thread/thread.ts'

export class FreezeWatch {
  #thread: Worker | undefined

  /** @param directories hold the backing files of the volumes' loop devices, and all other files that their writes wait for */
  constructor(
    private readonly directories: string[],
    private readonly log: Logger,
  ) {}

  /** Idempotent. The watch needs a thread, because any write to the frozen disk blocks this one. */
  start(): void {
    if (this.#thread) return
    this.#thread = startThread('agent/worker/host/freeze/freeze.worker.ts')
    this.#thread.onmessage = ({ data: directory }: MessageEvent<string>): void =>
      this.log.info('thawed a disk that was frozen before its volumes, so that the freeze can finish', { directory })
    this.#thread.onerror = ({ message }: ErrorEvent): void =>
      this.log.warn('a freeze of all file systems may hang until Skein restarts', { error: message })
    this.#thread.postMessage(this.directories)
  }

  stop(): void {
    this.#thread?.terminate()
  }
}
