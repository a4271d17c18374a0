import { ApiError } from '../../../api/object/api-error.ts'
import type { Status } from '../../../api/schema/generated/types/meta-v1.ts'
import type { AttachOptions, ExecSession } from '../../../api/server/pod/pod-streams.ts'
import type { SpdyStream } from '../../../api/server/stream/spdy/connection.ts'
import { type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import { connectToRuntime } from './runtime-connection.ts'

/**
 * Attaches to a running container through the runtime's streaming server. The runtime also handles the end of input:
 * with `stdinOnce` it closes the container's stdin, and otherwise it detaches.
 *
 * containerd 2.3 also detaches a session with input when one of its outputs ends, and drops the rest of the other. A
 * container that exits ends both, so each output gets its own session.
 */
export async function attachToContainer(
  connection: RuntimeConnection,
  containerId: string,
  options: AttachOptions,
  stdinOnce: boolean,
): Promise<ExecSession> {
  const { stdin, stdout, stderr, tty } = options
  if (!stdin || !stdout || !stderr || tty || stdinOnce) return openSession(connection, containerId, options)
  const errors = await openSession(connection, containerId, { ...options, stdout: false })
  const main = await openSession(connection, containerId, { ...options, stderr: false }).catch((error) => {
    errors.close()
    throw error
  })
  // If the container has exited, the rest of its stderr is still to come.
  let hasInputEnded = false
  const writer = main.stdin!.getWriter()
  const endInput = () => {
    hasInputEnded = true
    return writer.close()
  }
  const exit = main.exit.then(async () => {
    if (hasInputEnded) await errors.stdin!.close()
    return errors.exit
  })
  exit.catch(() => errors.close())
  return {
    ...main,
    stdin: new WritableStream<Uint8Array>({ write: (chunk) => writer.write(chunk), close: endInput, abort: endInput }),
    stderr: errors.stderr,
    exit,
    close() {
      main.close()
      errors.close()
    },
  }
}

async function openSession(
  { runtime }: RuntimeConnection,
  containerId: string,
  options: AttachOptions,
): Promise<ExecSession> {
  const { stdin, stdout, stderr, tty } = options
  const wants = { stdin, stdout, stderr: stderr && !tty }
  const exit = Promise.withResolvers<{ exitCode: number }>()
  // Avoids an unhandled rejection. A caller that awaits `exit` still gets the error.
  exit.promise.catch(() => {})
  try {
    const { url } = await runtime.attach({ containerId, tty, ...wants }, { timeoutMs: 15_000 })
    const connection = await connectToRuntime(url)
    const open = (type: string) => connection.open(new Map([['streamtype', type]]))
    const [input, output, errors] = [
      wants.stdin ? await open('stdin') : undefined,
      wants.stdout ? await open('stdout') : undefined,
      wants.stderr ? await open('stderr') : undefined,
    ]
    const sizes = tty ? await open('resize') : undefined
    // Last, because containerd attaches as soon as it has all streams. If the connection closed before its reply to an
    // output stream, the container's output would block permanently, and the container could not be stopped.
    const told = await open('error')
    void exitOf(told).then(exit.resolve, exit.reject)
    return {
      stdin: input && inputOf(input),
      stdout: output?.readable,
      stderr: errors?.readable,
      exit: exit.promise,
      resize: (Width, Height) => void sizes?.write(Buffer.from(JSON.stringify({ Width, Height }))),
      close() {
        exit.reject(new Error('the attached session was closed'))
        connection.close()
      },
    }
  } catch (error) {
    throw new ApiError(500, 'InternalError', runtimeMessage(error))
  }
}

/** The runtime ends every session with a Status. Without one, the connection was lost and output may be missing. */
async function exitOf(statusStream: SpdyStream): Promise<{ exitCode: number }> {
  const result = (await new Response(statusStream.readable).json().catch(() => undefined)) as Status | undefined
  if (result?.status === 'Success') return { exitCode: 0 }
  throw new Error(result?.message ?? 'the connection to the container runtime was lost: attach again')
}

function inputOf(stream: SpdyStream): WritableStream<Uint8Array> {
  const end = () => stream.end()
  return new WritableStream<Uint8Array>({ write: (chunk) => stream.write(chunk), close: end, abort: end })
}
