import { mkdtemp } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { printable } from '../../../../../../mesh/logger/printable.ts'
import { withHostName } from '../../../../../../mesh/program/host-name.ts'
import { startProgram } from '../../../../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import { linesOf } from '../../../../../framework/admin-socket/client.ts'
import type { RepositoryFiles } from './files.ts'
import { confined, unconfined } from './placement.ts'
import { serveRest } from './rest-server.ts'

export interface ResticOptions {
  /** Names the owner of a lock. restic takes a lock with its own host name and an unknown PID for stale. */
  nodeName: string
  program(): Promise<string>
  password(keyId: string | undefined): string
  /** For restic's cache and temporary files. */
  directory: string
  /** A private directory with a short path. */
  socketDirectory: string
  /** Kills every run. */
  signal: AbortSignal
}

export interface RunOptions {
  cwd?: string
  /** Confines restic to this directory, which it sees as `/`. Replaces `cwd`. */
  root?: string
  signal?: AbortSignal
  progress?(doneBytes: number, totalBytes: number): void
  /** Gets the lines of output that are not JSON. */
  onText?(line: string): void
  /** Gets the path of each file that restic failed to process. */
  onFailedItem?(path: string): void
}

export interface RunResult {
  /** The last line of output that is not a progress report. */
  output: string
  /** A backup was made, but some files could not be read. */
  isIncomplete: boolean
}

const exitCodes = { incomplete: 3, locked: 11 }
/** Small packs and two connections bound the memory of both restic and the agent. */
const commonFlags = [
  '--json',
  '--pack-size=4',
  '--option=rest.connections=2',
  '--stuck-request-timeout=2h',
  '--cleanup-cache',
]

class LockedError extends Error {}
class CacheError extends Error {}

/** restic 0.20 has no exit codes for these failures of the node's own disk. */
const noCache = /^unable to open cache/
const noSpace = /no space left on device|disk quota exceeded/

/** restic itself has failed, although the destination answered all its requests. */
export class ResticError extends Error {
  constructor(
    command: string,
    override readonly cause: string,
    readonly output: string,
  ) {
    super(`restic ${command} failed: ${cause}`)
  }
}

/** Runs restic. It reaches a repository only through this process, and never sees a destination's credentials. */
export class Restic {
  readonly #options: ResticOptions

  constructor(options: ResticOptions) {
    this.#options = options
  }

  async run(files: RepositoryFiles, args: string[], options: RunOptions = {}): Promise<RunResult> {
    try {
      return await this.#runOnce(files, args, options)
    } catch (error) {
      // This removes only stale locks, such as those from before a power cut.
      if (error instanceof LockedError) await this.#runOnce(files, ['unlock'], options)
      else if (error instanceof CacheError) await this.#repairCache()
      else throw error
      return this.#runOnce(files, args, options)
    }
  }

  /** A full disk or a power cut leaves an empty version file, with which restic 0.20 never opens the repository again. */
  async #repairCache(): Promise<void> {
    const { directory } = this.#options
    for await (const path of new Bun.Glob('cache/*/version').scan({ cwd: directory, absolute: true }))
      if (Bun.file(path).size === 0) await new OwnDirectory(dirname(path)).remove(path)
  }

  /** Gives `work` a private directory, and removes it afterwards. */
  async inScratch<T>(work: (directory: string) => Promise<T>): Promise<T> {
    const { socketDirectory: parent } = this.#options
    const scratch = await mkdtemp(join(parent, 'scratch-'))
    return work(scratch).finally(() => new OwnDirectory(parent).remove(scratch))
  }

  async #runOnce(files: RepositoryFiles, args: string[], options: RunOptions): Promise<RunResult> {
    const { directory, socketDirectory } = this.#options
    const password = this.#options.password(files.keyId)
    const program = await this.#options.program()
    const naming = await withHostName(this.#options.nodeName)
    const failure = new AbortController()
    const signal = AbortSignal.any([failure.signal, this.#options.signal, options.signal ?? failure.signal])
    signal.throwIfAborted()
    const { root } = options
    using placement =
      root === undefined ? unconfined(program, directory, socketDirectory) : confined(program, directory, root)
    const { seen } = placement
    const stopServing = serveRest(placement.socket, files, (error) => failure.abort(error))
    const env = {
      RESTIC_REPOSITORY: `rest:http+unix://${seen.socket}:/`,
      RESTIC_PASSWORD: password,
      RESTIC_CACHE_DIR: join(seen.directory, 'cache'),
      RESTIC_PROGRESS_FPS: '1',
      TMPDIR: seen.directory,
      TZ: 'UTC',
      GOGC: '30',
      // A detached mount has no path that getcwd could return.
      PWD: '/proc/self/cwd',
    }
    try {
      const command = [...naming, ...placement.command, ...commonFlags, ...args]
      const { cwd = directory } = options
      const child = startProgram(command, { cwd, env, signal, killSignal: 'SIGKILL', stderr: 'pipe' })
      const [output, reason, code] = await Promise.all([
        readOutput(child.stdout, options),
        readReason(child.stderr, options),
        child.exited,
      ])
      signal.throwIfAborted()
      const isIncomplete = code === exitCodes.incomplete && args[0] === 'backup'
      if (code === 0 || isIncomplete) return { output, isIncomplete }
      const message = `restic ${args[0]} failed: ${reason || (child.signalCode ?? `exit status ${code}`)}`
      if (code === exitCodes.locked) throw new LockedError(message)
      if (noCache.test(reason)) throw new CacheError(message)
      if (noSpace.test(reason)) throw new Error(message)
      // A restic that was killed, for example for lack of memory, has found nothing wrong.
      throw child.signalCode || !reason ? new Error(message) : new ResticError(args[0]!, reason, output)
    } finally {
      await stopServing()
    }
  }
}

async function readOutput(stream: AsyncIterable<Uint8Array>, { progress, onText }: RunOptions): Promise<string> {
  let output = ''
  for await (const line of linesOf(stream)) {
    const message = parsed(line)
    if (message === undefined) onText?.(line)
    if (message?.message_type !== 'status') output = line
    else progress?.(message.bytes_done ?? message.bytes_restored ?? 0, message.total_bytes ?? 0)
  }
  return output
}

/** The cause, which is a full disk or else usually the first error, and the last one. */
async function readReason(stream: AsyncIterable<Uint8Array>, { onFailedItem }: RunOptions): Promise<string> {
  const reasons: string[] = []
  for await (const line of linesOf(stream)) {
    const message = parsed(line)
    // A backup's size estimate meets the same files again.
    if (message?.item && message.during !== 'scan') onFailedItem?.(message.item)
    const text = printable(message?.error?.message ?? message?.message ?? line)
      .slice(0, 300)
      .trim()
    if (text !== '') reasons[noSpace.test(text) ? 0 : Math.min(reasons.length, 1)] = text
  }
  return reasons.join('; ')
}

interface Message {
  message_type?: string
  bytes_done?: number
  bytes_restored?: number
  total_bytes?: number
  message?: string
  item?: string
  during?: string
  error?: { message?: string }
}

function parsed(line: string): Message | undefined {
  try {
    return JSON.parse(line)
  } catch {
    // Some commands print plain text in spite of --json.
    return undefined
  }
}
