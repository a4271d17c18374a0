import { closeSync, constants, openSync, readSync } from 'node:fs'

export interface IoErrors {
  count: number
  /** The time of the last error, in seconds since boot. */
  lastSeconds: number
}

/** The limit for one read. The next read continues from there. */
const maxRecords = 5000

/** Parses a /dev/kmsg record (`PRIORITY,NUMBER,MICROSECONDS,FLAGS;TEXT`) about a failed read or write. Pure. */
export function ioErrorOf(record: string): { disk: string; seconds: number } | undefined {
  const [priority, , microseconds] = record.split(',', 3)
  const [before = '', after] = record.split(' error, dev ')
  // Priorities from 8 up come from user space. A healthy disk without discard support also fails those requests.
  if (
    after === undefined ||
    Number(priority) >= 8 ||
    /DISCARD|WRITE_ZEROES/.test(after) ||
    before.endsWith('not supported')
  )
    return undefined
  return { disk: after.split(',')[0]!, seconds: Number(microseconds) / 1e6 }
}

/** Parses a record that says that ext4 has made a device read-only or has mounted it again. Pure. */
export function ext4ChangeOf(record: string): { device: string; isReadOnly: boolean } | undefined {
  const [, device, message] = /^[0-7],[^;]*;EXT4-fs \(([^)]+)\): (.*)/.exec(record) ?? []
  if (!device || !message) return undefined
  const isReadOnly = message.startsWith('Remounting filesystem read-only')
  return isReadOnly || message.startsWith('mounted filesystem') ? { device, isReadOnly } : undefined
}

/** Counts each disk's I/O errors in the kernel log. Reading it does not affect other readers. */
export class KernelLog {
  /**
   * By device, as of the last `read`. Some kernels report this only in the log: ext4 stops writing, but the mount stays
   * `rw`.
   */
  readonly isReadOnly = new Map<string, boolean>()
  readonly #errors = new Map<string, IoErrors>()
  #descriptor: number | undefined

  /** The log is in memory, so this never blocks on a disk. */
  read(): ReadonlyMap<string, IoErrors> {
    const buffer = Buffer.alloc(8192)
    for (let records = 0; records < maxRecords; records++) {
      try {
        this.#descriptor ??= openSync('/dev/kmsg', constants.O_RDONLY | constants.O_NONBLOCK)
        const record = buffer.toString('latin1', 0, readSync(this.#descriptor, buffer))
        const change = ext4ChangeOf(record)
        if (change) this.isReadOnly.set(change.device, change.isReadOnly)
        const found = ioErrorOf(record)
        if (found)
          this.#errors.set(found.disk, {
            count: (this.#errors.get(found.disk)?.count ?? 0) + 1,
            lastSeconds: found.seconds,
          })
      } catch (error) {
        // EPIPE means that older records were overwritten. Other errors mean the end of the log, or a container without
        // one.
        if ((error as NodeJS.ErrnoException).code !== 'EPIPE') break
      }
    }
    return this.#errors
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor)
    this.#descriptor = undefined
  }
}
