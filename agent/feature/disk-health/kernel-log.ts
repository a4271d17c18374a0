import { closeSync, constants, openSync, readSync } from 'node:fs'

export interface IoErrors {
  count: number
  /** Of the last one, since the machine's start. */
  lastSeconds: number
}

/** At one look; the rest waits for the next. */
const maxRecords = 5000

/** Of a record of /dev/kmsg, `PRIORITY,NUMBER,MICROSECONDS,FLAGS;TEXT`, that tells of a failed read or write. Pure. */
export function ioErrorOf(record: string): { disk: string; seconds: number } | undefined {
  const [priority, , microseconds] = record.split(',', 3)
  const [before = '', after] = record.split(' error, dev ')
  // From 8 on a program has written it. Disks that cannot discard fail at that, and are well.
  if (
    after === undefined ||
    Number(priority) >= 8 ||
    /DISCARD|WRITE_ZEROES/.test(after) ||
    before.endsWith('not supported')
  )
    return undefined
  return { disk: after.split(',')[0]!, seconds: Number(microseconds) / 1e6 }
}

/** Of a record that tells that ext4 has stopped writing to a device, or has mounted it anew. Pure. */
export function ext4ChangeOf(record: string): { device: string; isReadOnly: boolean } | undefined {
  const [, device, what] =
    /^[0-7],[^;]*;EXT4-fs \(([^)]+)\): (Remounting filesystem read-only|mounted filesystem)/.exec(record) ?? []
  return device === undefined ? undefined : { device, isReadOnly: what !== 'mounted filesystem' }
}

/** Counts the I/O errors of each disk in the kernel's log, which takes nothing from other readers. */
export class KernelLog {
  /** By device, as of the last `read`. Some kernels say it nowhere else: their ext4 stops writing, and its mount stays `rw`. */
  readonly isReadOnly = new Map<string, boolean>()
  readonly #errors = new Map<string, IoErrors>()
  #descriptor: number | undefined

  /** The log is in memory: this waits for no disk. */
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
        // EPIPE: older records were overwritten. Else all is read, or this is a container without the log.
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
