import { constants } from 'node:fs'
import { type FileHandle, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { UserInfo } from '../../../../api/object/user.ts'
import type { AuditLog } from '../../../../api/server/audit/audit.ts'
import { Signal } from '../../../../mesh/concurrency/signal.ts'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { rootUserName } from '../../../framework/author/command-author.ts'
import type { Warning } from '../../../framework/warning.ts'
import { retainEvents } from './retained-events.ts'
import { auditEventsLost, auditLogFlooded } from './warnings.ts'

/** The limits of each node's audit log: --audit-log-maxsize and the related flags of kube-apiserver. */
export interface AuditRetention {
  /** The size at which a file is rotated. */
  maxBytes: number
  /** The number of rotated files to keep. 0 keeps all. */
  maxBackups: number
  /** 0 sets no age limit. */
  maxAgeDays: number
}

const current = 'audit.log'
/** Has each user's share of the events of deleted files. */
export const retained = 'retained.log'
const [hourMs, dayMs] = [3600_000, 24 * 3600_000]
/** Files are read whole to choose their events. */
const maxRetainedFileBytes = 128e6
const lookAgainMs = 5000
/** The least interval between writes. Lines that arrive in between are batched, since a write has a high fixed cost. */
const gatheringMs = 2
const isRotated = (name: string) => /^audit-[0-9TZ.-]+\.log$/.test(name)

/**
 * A rotating audit log, whose file names sort from oldest to newest. A line that cannot be written is dropped, so that
 * the request is not blocked, and `warnings` reports the loss.
 */
export class AuditFiles implements AuditLog {
  readonly directory: string
  /** Set once the API runs. */
  isAdministrator: (user: UserInfo) => boolean = () => false
  readonly #room: AuditRetention
  readonly #log: Logger
  readonly #grown = new Signal()
  readonly #damagedPaths = new Set<string>()
  #file: FileHandle | undefined
  #sizeBytes = 0
  #waiting: string[] = []
  /** Whether the waiting lines were written. */
  #outcome = Promise.withResolvers<boolean>()
  #writing: Promise<void> | undefined
  #lastMs = 0
  /** Requests do not wait for the deletion of old files. */
  #pruning = Promise.resolve()
  #flood: { tenant: string; atMs: number } | undefined
  #failure: { message: string; since: string; missing: number } | undefined

  /** `directory` must exist and belong to this node only. */
  constructor(directory: string, room: AuditRetention, log: Logger) {
    this.directory = directory
    this.#room = room
    this.#log = log
  }

  write(line: string): Promise<boolean> {
    const { promise } = this.#outcome
    this.#waiting.push(line)
    this.#writing ??= this.#writeAll()
    return promise
  }

  get warnings(): Warning[] {
    const flood = this.#flood && Date.now() - this.#flood.atMs < hourMs ? [auditLogFlooded(this.#flood.tenant)] : []
    return this.#failure ? [auditEventsLost(this.#failure, this.directory), ...flood] : flood
  }

  /** Logs each file once. */
  reportDamage(path: string): void {
    if (this.#damagedPaths.has(path)) return
    this.#damagedPaths.add(path)
    this.#log.error('the audit log has damaged lines, whose events are lost: check the disk unless the power failed', {
      path,
    })
  }

  /** Oldest first. */
  async paths(): Promise<string[]> {
    const names = await readdir(this.directory)
    const ordered = [...names.filter((name) => name === retained), ...names.filter(isRotated).sort(), current]
    return ordered.map((name) => join(this.directory, name))
  }

  async #rotatedPaths(): Promise<string[]> {
    return (await this.paths()).filter((path) => isRotated(basename(path)))
  }

  /** Resolves when more lines are written, or after a few seconds so that a reader that has gone is noticed. */
  grown(): Promise<void> {
    return this.#grown.next(lookAgainMs)
  }

  async stop(): Promise<void> {
    await this.#writing
    await this.#pruning
    await this.#file?.close()
    this.#file = undefined
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const leftMs = this.#lastMs + gatheringMs - performance.now()
      // Writes that commit together are logged in the same turn of the event loop, and should share a batch.
      await (leftMs > 0 ? Bun.sleep(leftMs) : new Promise(setImmediate))
      this.#lastMs = performance.now()
      const lines = this.#waiting
      const outcome = this.#outcome
      this.#waiting = []
      this.#outcome = Promise.withResolvers()
      const isWritten = await this.#append(Buffer.from(`${lines.join('\n')}\n`)).then(
        () => this.#succeeded(),
        (error: Error) => this.#failed(error, lines.length),
      )
      outcome.resolve(isWritten)
      this.#grown.notify()
    }
    // Cleared synchronously, because a caller whose line was just written may write the next one.
    this.#writing = undefined
  }

  async #append(bytes: Buffer): Promise<void> {
    this.#file ??= await this.#open()
    if (this.#sizeBytes > 0 && this.#sizeBytes + bytes.length > this.#room.maxBytes) await this.#rotate()
    const file = this.#file
    try {
      await file.appendFile(bytes)
      this.#sizeBytes += bytes.length
    } catch (error) {
      // A partial line would corrupt the next one. The write error is the one to report if this fails too.
      await file.truncate(this.#sizeBytes).catch(() => {})
      throw error
    }
  }

  async #open(): Promise<FileHandle> {
    const flags = constants.O_CREAT | constants.O_APPEND | constants.O_RDWR | constants.O_NOFOLLOW
    const file = await open(join(this.directory, current), flags, 0o600)
    try {
      this.#sizeBytes = await endLine(file)
    } catch (error) {
      await file.close()
      throw error
    }
    return file
  }

  async #rotate(): Promise<void> {
    const last = (await this.#rotatedPaths()).at(-1)
    // Names must sort in order even if the machine's clock was set back.
    const name = (ms: number) => join(this.directory, `audit-${new Date(ms).toISOString().replaceAll(':', '-')}.log`)
    let atMs = Date.now()
    if (last !== undefined && name(atMs) <= last) atMs = timeOf(last) + 1
    await rename(join(this.directory, current), name(atMs))
    await this.#file?.close()
    this.#file = undefined
    // The new file is created at once, because readers look for it after the rotated one.
    this.#file = await this.#open()
    // At most one deletion lags behind, so a flood cannot outrun them and fill the disk.
    await this.#pruning
    this.#pruning = this.#prune().catch(({ message }: Error) => {
      this.#log.warn('old audit files were not deleted', { error: message })
    })
  }

  async #prune(): Promise<void> {
    const { maxBackups, maxAgeDays } = this.#room
    const rotated = await this.#rotatedPaths()
    const tooMany = maxBackups === 0 ? 0 : rotated.length - maxBackups
    const sinceMs = maxAgeDays > 0 ? Date.now() - maxAgeDays * dayMs : 0
    for (const [index, path] of rotated.entries()) {
      const { mtimeMs, size } = await stat(path)
      if (index >= tooMany && mtimeMs >= sinceMs) continue
      // On a full disk, deleting the file is what lets the log continue.
      await this.#retain(path, size, sinceMs, mtimeMs).catch(({ message }: Error) => {
        this.#log.warn("the users' shares of an old audit file were not kept", { error: message })
      })
      await rm(path)
    }
  }

  async #retain(path: string, sizeBytes: number, sinceMs: number, writtenMs: number): Promise<void> {
    if (sizeBytes > maxRetainedFileBytes) return
    const file = join(this.directory, retained)
    const earlier = await readFile(file, 'utf8').catch(() => '')
    const { kept, busiest } = retainEvents([...earlier.split('\n'), ...(await readFile(path, 'utf8')).split('\n')], {
      isAdministrator: (user) => user.name === rootUserName || this.isAdministrator(user),
      maxBytes: this.#room.maxBytes / 4,
      since: sinceMs > 0 ? new Date(sinceMs).toISOString() : '',
    })
    if (busiest !== undefined && Date.now() - writtenMs < dayMs) this.#flood = { tenant: busiest, atMs: Date.now() }
    if (kept.length > 0) await writeAtomically(file, `${kept.join('\n')}\n`, { sync: 'content' })
    else await rm(file, { force: true })
  }

  #succeeded(): boolean {
    if (this.#failure) this.#log.warn('the audit log is writable again', { missing: this.#failure.missing })
    this.#failure = undefined
    return true
  }

  #failed({ message }: Error, count: number): boolean {
    if (!this.#failure)
      this.#log.error('the audit log cannot be written', { directory: this.directory, error: message })
    const { missing = 0, since = new Date().toISOString() } = this.#failure ?? {}
    this.#failure = { message, since, missing: missing + count }
    return false
  }
}

/** Ends a partial line that a killed node left, which would corrupt the next one. Returns the file's size. */
async function endLine(file: FileHandle): Promise<number> {
  const { size } = await file.stat()
  if (size === 0) return size
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1)
  if (buffer.toString() === '\n') return size
  await file.appendFile('\n')
  return size + 1
}

const rotatedHead = 'audit-'

/** The time in a rotated file's name, in which dashes replace the colons. */
function timeOf(path: string): number {
  const time = basename(path, '.log').slice(rotatedHead.length)
  const hour = time.indexOf('T')
  return Date.parse(time.slice(0, hour) + time.slice(hour).replaceAll('-', ':'))
}
