import { ApiError } from '../../../api/object/api-error.ts'
import type { ExecOptions, ExecSession } from '../../../api/server/pod/pod-streams.ts'
import {
  containerdHeaders,
  isNotFound,
  isUnavailable,
  type RuntimeConnection,
  runtimeMessage,
} from '../runtime/connection.ts'
import { Status } from '../runtime/generated/github.com/containerd/containerd/api/types/task/task_pb.ts'
import { execCallOptions } from './exec-kill.ts'
import { ExecPipes } from './exec-pipes.ts'
import type { ExecRecord, ExecRecords } from './exec-records.ts'

const processType = 'types.containerd.io/opencontainers/runtime-spec/1/Process'
/** Together as long as containerd may take to come back. */
const [maxWaitFailures, waitRetryMs] = [100, 300]
const waitCheckMs = 5000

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
  records: ExecRecords,
  containerId: string,
  options: ExecOptions,
): Promise<ExecSession> {
  const record = records.add(containerId)
  let pipes: ExecPipes | undefined
  try {
    pipes = new ExecPipes(record.folder, options)
    const { container } = await connection.containers.get({ id: containerId }, execCallOptions)
    const spec = JSON.parse(Buffer.from(container?.spec?.value ?? []).toString('utf8')) as { process: OciProcess }
    const process: OciProcess = { ...spec.process, args: options.command, terminal: options.tty }
    delete process.consoleSize
    if (options.tty) process.env = withTerminal(process.env)
    const value = Buffer.from(JSON.stringify(process))
    const request = { ...record.ids, terminal: options.tty, spec: { typeUrl: processType, value }, ...pipes.paths }
    await connection.tasks.exec(request, execCallOptions)
    // Before the start, because a command that stops its container is soon deleted with it.
    const exited = waitForExit(connection, record.ids)
    // It may reject before the session awaits it, and does not matter if the start fails.
    exited.catch(() => {})
    await connection.tasks.start(record.ids, execCallOptions)
    return openSession(connection, record, pipes, exited)
  } catch (error) {
    pipes?.close()
    void record.remove()
    if (isNotFound(error)) throw new ApiError(404, 'NotFound', `container not found: ${runtimeMessage(error)}`)
    throw new ApiError(500, 'InternalError', runtimeMessage(error))
  }
}

/** As containerd's own exec: programs ask TERM what the terminal can do. */
function withTerminal(env: readonly string[] = []): string[] {
  return [...env.filter((entry) => !entry.startsWith('TERM=')), 'TERM=xterm']
}

function openSession(
  connection: RuntimeConnection,
  record: ExecRecord,
  pipes: ExecPipes,
  exited: Promise<number>,
): ExecSession {
  const { ids, interruption } = record
  const closeInput = async () => {
    // The command may have exited already.
    await connection.tasks.closeIO({ ...ids, stdin: true }, execCallOptions).catch(() => {})
  }
  const { stdin, stdout, stderr } = pipes.open(closeInput)
  // An error is a response too.
  const askShim = () => connection.tasks.get(ids, execCallOptions).catch(() => {})
  const exit = superviseCommand(record, pipes, exited, askShim)
  // Avoids an unhandled rejection. A caller that awaits `exit` still gets the error.
  exit.catch(() => {})
  return {
    stdin,
    stdout,
    stderr,
    exit,
    resize(width, height) {
      // The command may have exited, and a missed resize does no harm.
      void connection.tasks.resizePty({ ...ids, width, height }, execCallOptions).catch(() => {})
    },
    close: () => interruption.trigger(),
  }
}

/** Every session ends here. It has an exit code only if the command has exited and all of its output was read. */
async function superviseCommand(
  { interruption, remove }: ExecRecord,
  pipes: ExecPipes,
  exited: Promise<number>,
  askShim: () => Promise<unknown>,
): Promise<{ exitCode: number }> {
  let exitCode: number | undefined
  const finished = exited.then((code) => {
    exitCode = code
    pipes.endInput()
    return pipes.drain(askShim)
  })
  try {
    if (!(await interruption.race(finished)))
      throw new Error("the command was interrupted: the node's agent is stopping, or the client has left")
    return { exitCode: exitCode! }
  } finally {
    pipes.close()
    // The client does not wait for it: the shim takes 10 s if children hold the output open.
    void remove({ hasExited: exitCode !== undefined })
  }
}

/**
 * The command lives in the shim, so the wait is repeated if containerd restarts. It is not repeated otherwise, because
 * the shim keeps each abandoned wait in memory until the command exits. A call on a connection that died silently would
 * never settle, so a separate request checks the command's state.
 */
async function waitForExit({ tasks }: RuntimeConnection, ids: ExecRecord['ids']): Promise<number> {
  const headers = containerdHeaders
  for (let failures = 0; ;) {
    const stale = new AbortController()
    const check = setInterval(async () => {
      const state = await tasks.get(ids, { headers, timeoutMs: waitCheckMs }).catch(() => undefined)
      if (state) failures = 0
      if (!state || state.process?.status === Status.STOPPED) stale.abort()
    }, waitCheckMs)
    try {
      return (await tasks.wait(ids, { headers, signal: stale.signal })).exitStatus
    } catch (error) {
      if (stale.signal.aborted) continue
      if (!isUnavailable(error) || ++failures > maxWaitFailures) throw error
      await Bun.sleep(waitRetryMs)
    } finally {
      clearInterval(check)
    }
  }
}
