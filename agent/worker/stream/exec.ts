import {
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { ApiError } from '../../../api/object/api-error.ts'
import type { ExecOptions, ExecSession } from '../../../api/server/pod/pod-streams.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import {
  containerdHeaders,
  isNotFound,
  isUnavailable,
  type RuntimeConnection,
  runtimeMessage,
  sigkill,
} from '../runtime/connection.ts'
import { ExecPipes } from './exec-pipes.ts'

const headers = containerdHeaders
const processType = 'types.containerd.io/opencontainers/runtime-spec/1/Process'
/** Upstream's runtimeRequestTimeout. */
const callTimeoutMs = 120_000
/** Together as long as containerd may take to come back. */
const [maxWaitFailures, waitRetryMs] = [100, 300]
const waitMs = 5000
/** In a command's folder beside its FIFOs: the container's id, for an agent that comes after. */
const containerFile = 'container'

/** The part of an OCI process that is set here; the rest (user, environment, capabilities) is the container's. */
interface OciProcess {
  args: string[]
  env?: string[]
  terminal: boolean
  consoleSize?: unknown
}

/**
 * Runs a command in a container by containerd's Tasks service with FIFOs. The CRI's own streaming cannot close stdin,
 * so that `kubectl cp` and `exec -i < file` would never end.
 */
export async function execInContainer(
  connection: RuntimeConnection,
  stateDirectory: string,
  containerId: string,
  options: ExecOptions,
): Promise<ExecSession> {
  const execId = `exec-${crypto.randomUUID()}`
  const folder = join(stateDirectory, 'exec', execId)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  writeFileSync(join(folder, containerFile), containerId)
  const pipes = new ExecPipes(folder, options)
  try {
    const { container } = await connection.containers.get({ id: containerId }, { headers, timeoutMs: callTimeoutMs })
    const spec = JSON.parse(Buffer.from(container?.spec?.value ?? []).toString('utf8')) as { process: OciProcess }
    const process: OciProcess = { ...spec.process, args: options.command, terminal: options.tty }
    delete process.consoleSize
    if (options.tty) process.env = withTerminal(process.env)
    const value = Buffer.from(JSON.stringify(process))
    const request = {
      containerId,
      execId,
      terminal: options.tty,
      spec: { typeUrl: processType, value },
      ...pipes.paths,
    }
    await connection.tasks.exec(request, { headers, timeoutMs: callTimeoutMs })
  } catch (error) {
    pipes.remove()
    if (isNotFound(error)) throw new ApiError(404, 'NotFound', `container not found: ${runtimeMessage(error)}`)
    throw new ApiError(500, 'InternalError', runtimeMessage(error))
  }
  const ids = { containerId, execId }
  const running = waitForEnd(connection, ids)
  // It may reject before the session awaits it, and does not matter if the start fails.
  running.catch(() => {})
  try {
    await connection.tasks.start(ids, { headers, timeoutMs: callTimeoutMs })
  } catch (error) {
    // Best-effort cleanup. The start's error is the one to report.
    await connection.tasks.deleteProcess(ids, { headers }).catch(() => {})
    pipes.remove()
    throw new ApiError(500, 'InternalError', runtimeMessage(error))
  }
  return openSession(connection, ids, pipes, running)
}

/** As containerd's own exec: programs ask TERM what the terminal can do. */
function withTerminal(env: readonly string[] = []): string[] {
  return [...env.filter((entry) => !entry.startsWith('TERM=')), 'TERM=xterm']
}

function openSession(
  connection: RuntimeConnection,
  ids: { containerId: string; execId: string },
  pipes: ExecPipes,
  running: Promise<{ exitStatus: number }>,
): ExecSession {
  const closeInput = async () => {
    // The command may have exited already.
    await connection.tasks.closeIO({ ...ids, stdin: true }, { headers, timeoutMs: callTimeoutMs }).catch(() => {})
  }
  const { stdin, stdout, stderr } = pipes.open(closeInput)
  const exit = (async () => {
    try {
      const { exitStatus } = await running
      pipes.endInput()
      await pipes.drain()
      return { exitCode: exitStatus }
    } finally {
      // The container may be gone already. A failed cleanup must not hide the command's exit code.
      await connection.tasks.deleteProcess(ids, { headers, timeoutMs: callTimeoutMs }).catch(() => {})
      pipes.remove()
    }
  })()
  // Avoids an unhandled rejection. A caller that awaits `exit` still gets the error.
  exit.catch(() => {})
  return {
    stdin,
    stdout,
    stderr,
    exit,
    resize(width, height) {
      // The command may have exited, and a missed resize does no harm.
      void connection.tasks.resizePty({ ...ids, width, height }, { headers, timeoutMs: callTimeoutMs }).catch(() => {})
    },
    close() {
      // As containerd's own: who no longer listens has no use for the command.
      void connection.tasks.kill({ ...ids, signal: sigkill }, { headers, timeoutMs: callTimeoutMs }).catch(() => {})
    },
  }
}

/**
 * The command lives in the shim: when containerd is started again meanwhile, it is asked again. A call for each few
 * seconds, since one on a connection that died silently would never settle.
 */
async function waitForEnd(connection: RuntimeConnection, ids: { containerId: string; execId: string }) {
  for (let failures = 0; ; ) {
    // Not gRPC's own deadline: containerd 1.7 may answer it first, with code Unknown.
    const signal = AbortSignal.timeout(waitMs)
    try {
      return await connection.tasks.wait(ids, { headers, signal })
    } catch (error) {
      if (signal.aborted) continue
      if (!isUnavailable(error) || ++failures > maxWaitFailures) throw error
      await Bun.sleep(waitRetryMs)
    }
  }
}

/**
 * Kills exec sessions left by a killed agent. A shim blocked on a FIFO without a reader cannot even report its
 * container's exit, so the FIFOs are opened until the commands are gone.
 */
export async function killOrphanedExecs(connection: RuntimeConnection, stateDirectory: string): Promise<void> {
  const root = join(stateDirectory, 'exec')
  if (!existsSync(root)) return
  const own = new OwnDirectory(root)
  await Promise.all(
    readdirSync(root).map(async (execId) => {
      const folder = join(root, execId)
      const names = readdirSync(folder)
      const opened = names
        .filter((name) => name !== containerFile)
        .map((name) => openSync(join(folder, name), constants.O_RDWR | constants.O_NONBLOCK))
      try {
        if (!names.includes(containerFile)) return
        const ids = { containerId: readFileSync(join(folder, containerFile), 'utf8'), execId }
        const options = { headers, timeoutMs: callTimeoutMs }
        // All three calls fail if the command or its container is already gone.
        await connection.tasks.kill({ ...ids, signal: sigkill }, options).catch(() => {})
        await connection.tasks.wait(ids, options).catch(() => {})
        await connection.tasks.deleteProcess(ids, options).catch(() => {})
      } finally {
        for (const fd of opened) closeSync(fd)
        own.removeSync(folder)
      }
    }),
  )
}
