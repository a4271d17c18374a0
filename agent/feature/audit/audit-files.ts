import { constants } from 'node:fs'
import { type FileHandle, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { AuditLog } from '../../../api/server/audit/audit.ts'
import { Signal } from '../../../mesh/concurrency/signal.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Warning } from '../../framework/warning.ts'
import { auditEventsLost } from './warnings.ts'

/** Room for the log on each node, in kube-apiserver's words: --audit-log-maxsize and so on. */
export interface AuditRetention {
  /** Of one file. */
  maxBytes: number
  /** Beside the one that is written; 0: all are kept. */
  maxBackups: number
  /** 0: for as long as there is room. */
  maxAgeDays: number
}

const current = 'audit.log'
const lookAgainMs = 5000
/** Between two writes, each of which costs more than the lines in it: what comes meanwhile goes together. */
const gatheringMs = 2
const isRotated = (name: string) => /^audit-[0-9TZ.-]+\.log$/.test(name)

interface Waiting {
  line: string
  told(isWritten: boolean): void
}

/**
 * Files of lines, oldest first by name; the one that is written is the last. A line that cannot be written is missing:
 * whoever sent the request is not held up, and `warnings` says so.
 */
export class AuditFiles implements AuditLog {
  readonly directory: string
  readonly #room: AuditRetention
  readonly #log: Logger
  readonly #grown = new Signal()
  #file: FileHandle | undefined
  #sizeBytes = 0
  #waiting: Waiting[] = []
  #writing: Promise<void> | undefined
  #lastMs = 0
  #failure: { message: string; since: string; missing: number } | undefined

  /** `directory`: there, and this node's alone. */
  constructor(directory: string, room: AuditRetention, log: Logger) {
    this.directory = directory
    this.#room = room
    this.#log = log
  }

  write(line: string): Promise<boolean> {
    return new Promise((told) => {
      this.#waiting.push({ line, told })
      this.#writing ??= this.#writeAll()
    })
  }

  get warnings(): Warning[] {
    return this.#failure ? [auditEventsLost(this.#failure, this.directory)] : []
  }

  /** Oldest first. */
  async paths(): Promise<string[]> {
    const rotated = (await readdir(this.directory)).filter(isRotated).sort()
    return [...rotated, current].map((name) => join(this.directory, name))
  }

  /** Resolves when the next lines are written, and now and then, so that a reader that is gone is noticed. */
  grown(): Promise<void> {
    return this.#grown.next(lookAgainMs)
  }

  async stop(): Promise<void> {
    await this.#writing
    await this.#file?.close()
    this.#file = undefined
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const leftMs = this.#lastMs + gatheringMs - performance.now()
      if (leftMs > 0) await Bun.sleep(leftMs)
      this.#lastMs = performance.now()
      const lines = this.#waiting
      this.#waiting = []
      const isWritten = await this.#append(Buffer.from(lines.map(({ line }) => `${line}\n`).join(''))).then(
        () => this.#succeeded(),
        (error: Error) => this.#failed(error, lines.length),
      )
      for (const { told } of lines) told(isWritten)
      this.#grown.notify()
    }
    // At once: who is told of a written line may have the next.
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
      // Half a line would spoil the next.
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
    const [, last] = (await this.paths()).reverse()
    // By name they are in order, also when the machine's clock was set back.
    const name = (ms: number) => join(this.directory, `audit-${new Date(ms).toISOString().replaceAll(':', '-')}.log`)
    let atMs = Date.now()
    if (last !== undefined && name(atMs) <= last) atMs = timeOf(last) + 1
    await rename(join(this.directory, current), name(atMs))
    await this.#file?.close()
    this.#file = undefined
    // At once: who reads looks for it behind the one that was renamed.
    this.#file = await this.#open()
    await this.#prune()
  }

  async #prune(): Promise<void> {
    const { maxBackups, maxAgeDays } = this.#room
    const rotated = (await this.paths()).slice(0, -1)
    const tooMany = maxBackups === 0 ? 0 : rotated.length - maxBackups
    for (const [index, path] of rotated.entries()) {
      const isOld = maxAgeDays > 0 && (await stat(path)).mtimeMs < Date.now() - maxAgeDays * 24 * 3600_000
      if (index < tooMany || isOld) await rm(path)
    }
  }

  #succeeded(): boolean {
    if (this.#failure) this.#log.warn('the audit log is written again', { missing: this.#failure.missing })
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

/** A node that was killed within a line would spoil the next. Gives the file's size. */
async function endLine(file: FileHandle): Promise<number> {
  const { size } = await file.stat()
  if (size === 0) return size
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1)
  if (buffer.toString() === '\n') return size
  await file.appendFile('\n')
  return size + 1
}

const rotatedHead = 'audit-'

/** Of a rotated file's name: its colons are dashes. */
function timeOf(path: string): number {
  const time = basename(path, '.log').slice(rotatedHead.length)
  const hour = time.indexOf('T')
  return Date.parse(time.slice(0, hour) + time.slice(hour).replaceAll('-', ':'))
}
