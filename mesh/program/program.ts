/** Starts all child processes, with one policy for priority, environment, deadlines and the size of output. */
import type { Spawn, Subprocess } from 'bun'
import { withUsualPriority } from '../thread/priority.ts'

export interface ProgramOptions {
  /** Replaces `programEnv()`. */
  env?: Record<string, string | undefined>
  cwd?: string
  /** A string is passed as a complete file (memfd), so the program never reads half of it if the agent is killed. */
  input?: string | AsyncIterable<string | Uint8Array>
  /** Two minutes by default; may be Infinity. The program is then killed but not awaited, because a dead disk can block its exit. */
  timeoutMs?: number
  /** 64 MiB by default. A program that prints more is killed, and has failed. */
  maxOutputBytes?: number
  /** Kills the program. The call rejects with the signal's reason after the program has exited. */
  signal?: AbortSignal
  killSignal?: NodeJS.Signals
  /** Keeps the agent's raised CPU priority, for work that busy pods must not delay. */
  isUrgent?: boolean
  /** For programs such as mount(8). The deadline also kills their children, and output is not read, because a daemon may inherit the pipe. */
  forks?: boolean
}

export interface ProgramResult {
  /** Null after a signal or at a limit. */
  exitCode: number | null
  exceeded?: 'deadline' | 'output'
  /** Follows the program's name in a message, such as "exited with status 1". */
  outcome: string
  stdout: string
  /** The first 4 MiB. */
  stderr: string
}

/** The program ran and failed. The message omits its arguments, which may be secret. */
export class ProgramError extends Error {
  constructor(name: string, { outcome, stderr }: Pick<ProgramResult, 'outcome' | 'stderr'>) {
    super(stderr.trim().replace(/\s+/g, ' ').slice(0, 1000) || `${name} ${outcome}`)
  }
}

const maxErrorBytes = 4 << 20

/** A service's PATH may lack the sbin directories. */
export const programPath = (): string => `${process.env.PATH ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`

export const findProgram = (name: string): string | null => Bun.which(name, { PATH: programPath() })

/** The host's environment, with a fixed language and time zone so that output can be parsed. */
export function programEnv(): Record<string, string | undefined> {
  return { ...process.env, NOTIFY_SOCKET: undefined, PATH: programPath(), LC_ALL: 'C', TZ: 'UTC' }
}

/** For daemons and other programs whose lifetime and pipes the caller manages. */
export function startProgram<
  const In extends Spawn.Writable = 'ignore',
  const Out extends Spawn.Readable = 'pipe',
  const Err extends Spawn.Readable = 'inherit',
>(command: string[], options: Spawn.SpawnOptions<In, Out, Err> & { isUrgent?: boolean }): Subprocess<In, Out, Err> {
  const start = () => Bun.spawn(command, { ...options, env: options.env ?? programEnv() })
  return options.isUrgent ? start() : withUsualPriority(start)
}

/** Blocks the event loop, so it suits only programs that return at once. */
export const tryProgramSync = (command: string[], timeoutMs?: number): Bun.ReadableSyncSubprocess =>
  Bun.spawnSync(command, { env: programEnv(), timeout: timeoutMs, maxBuffer: maxErrorBytes })

/** Resolves however the program ends. Rejects only if it cannot be started, its input throws, or the signal aborts. */
export async function tryProgram(command: string[], options: ProgramOptions = {}): Promise<ProgramResult> {
  const { input, timeoutMs = 120_000, maxOutputBytes = 64 << 20, killSignal = 'SIGKILL', forks, ...rest } = options
  options.signal?.throwIfAborted()
  const stdin = typeof input === 'string' ? Buffer.from(input) : input ? 'pipe' : 'ignore'
  const stdout = forks ? 'ignore' : 'pipe'
  const child = startProgram(command, { ...rest, killSignal, detached: forks, stdin, stdout, stderr: 'pipe' })
  const limit = Promise.withResolvers<ProgramResult>()
  const stopAt = (exceeded: ProgramResult['exceeded'], outcome: string, stdout = '') => {
    limit.resolve({ exitCode: null, exceeded, outcome, stdout, stderr: '' })
    if (forks && !child.killed) process.kill(-child.pid, killSignal)
    else child.kill(killSignal)
  }
  const finish = async (): Promise<ProgramResult> => {
    const errors = readHead(child.stderr, maxErrorBytes)
    const overflow = (head: string) => stopAt('output', `printed more than ${maxOutputBytes} bytes`, head)
    const output = child.stdout ? readHead(child.stdout, maxOutputBytes, overflow) : ''
    if (typeof input === 'object') await feed(child as Subprocess<'pipe'>, input)
    const stderr = (await child.exited) === 0 && forks ? '' : await errors
    options.signal?.throwIfAborted()
    return { exitCode: child.exitCode, outcome: outcomeOf(child), stdout: await output, stderr }
  }
  const expire = () => stopAt('deadline', `did not finish within ${timeoutMs / 1000} s`)
  const timer = Number.isFinite(timeoutMs) ? setTimeout(expire, timeoutMs) : undefined
  return Promise.race([limit.promise, finish()]).finally(() => clearTimeout(timer))
}

/** Returns the program's output, or rejects with a `ProgramError`. */
export async function runProgram(command: string[], options?: ProgramOptions): Promise<string> {
  const result = await tryProgram(command, options)
  if (result.exitCode !== 0) throw new ProgramError(command[0]!, result)
  return result.stdout
}

/** Has no deadline: killing does not cancel a system call on a slow disk or a frozen mirror, and the next step must not overtake it. */
export const runDiskProgram = (command: string[], options?: ProgramOptions): Promise<string> =>
  runProgram(command, { ...options, timeoutMs: Infinity })

/** Makes all writes to the file system of `path` durable. */
export async function flushFilesystem(path: string): Promise<void> {
  const { exitCode } = await tryProgram(['sync', '-f', path], { timeoutMs: Infinity })
  if (exitCode !== 0) throw new Error(`${path} cannot be flushed: check its disk`)
}

/** Yields output of any size at the reader's pace. The program has exited when the generator ends. */
export async function* streamProgram(command: string[], signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  await using child = startProgram(command, { stderr: 'pipe', signal })
  const errors = readHead(child.stderr, maxErrorBytes)
  yield* child.stdout
  const status = await child.exited
  signal?.throwIfAborted()
  if (status !== 0) throw new ProgramError(command[0]!, { outcome: outcomeOf(child), stderr: await errors })
}

const outcomeOf = ({ exitCode, signalCode }: Subprocess): string =>
  signalCode ? `was terminated by ${signalCode}` : `exited with status ${exitCode}`

/** Without `overflow`, the rest is read and discarded, so that the program does not block. */
async function readHead(pipe: ReadableStream, maxBytes: number, overflow?: (head: string) => void): Promise<string> {
  const chunks: Uint8Array[] = []
  let sizeBytes = 0
  for await (const chunk of pipe) {
    if (sizeBytes < maxBytes) chunks.push(chunk)
    sizeBytes += chunk.length
    if (overflow && sizeBytes > maxBytes) break
  }
  const head = Buffer.concat(chunks, Math.min(sizeBytes, maxBytes)).toString()
  if (sizeBytes > maxBytes) overflow?.(head)
  return head
}

async function feed(child: Subprocess<'pipe'>, input: AsyncIterable<string | Uint8Array>): Promise<void> {
  try {
    for await (const chunk of input) {
      if (child.killed) break
      await child.stdin.write(chunk)
      await child.stdin.flush()
    }
    await child.stdin.end()
  } catch (error) {
    // EPIPE usually means that the program has exited, and its own message says why.
    if ((error as NodeJS.ErrnoException).code === 'EPIPE') return
    child.kill('SIGKILL')
    await child.exited
    throw error
  }
}
