import type { ServerWebSocket } from 'bun'
import { statusOf } from '../../object/status.ts'
import { toApiError } from '../../resource/store-error.ts'
import type { ExecSession } from '../pod/pod-streams.ts'
import type { Pausable } from './byte-pipe.ts'
import type { ChannelProtocol } from './channel-protocol.ts'
import { Channels } from './channels.ts'
import { copyIn } from './copy.ts'
import type { StreamSession, StreamSocket } from './session.ts'

const channel = { stdin: 0, stdout: 1, stderr: 2, status: 3, resize: 4 } as const
const nothing = () => {}

/**
 * Older kubectl releases discard what arrives before they have set up their streams, and take a missing status for success.
 * Starting a process takes long enough for them, but a refusal could come at once. Nothing that they send shows when
 * they are ready: they answer pings before that.
 */
const refusalDelayMs = 500

/**
 * One exec or attach over a WebSocket. It starts when the WebSocket is open: kubectl throws away what comes before it
 * looks, and tells the reason of a refusal only when it comes this way.
 */
export class ChannelSession implements StreamSession {
  readonly #start: () => Promise<ExecSession>
  readonly #protocol: ChannelProtocol
  readonly #client: Pausable
  #channels!: Channels
  #session: ExecSession | undefined
  #isOver = false

  /** `client`: held back while the process does not read. */
  constructor(start: () => Promise<ExecSession>, protocol: ChannelProtocol, client: Pausable) {
    this.#start = start
    this.#protocol = protocol
    this.#client = client
  }

  open(socket: ServerWebSocket<StreamSocket>): void {
    this.#channels = new Channels(socket, this.#protocol, this.#client)
    const input = this.#channels.input(channel.stdin)
    const sizes = this.#channels.input(channel.resize)
    void this.#run(input, sizes).then(async (status) => {
      if (this.#isOver) return
      const said = this.#protocol.hasStatus ? JSON.stringify(status) : failureOf(status)
      if (said !== undefined) await this.#channels.send(channel.status, Buffer.from(said))
      this.#isOver = true
      this.#channels.end()
    })
  }

  message(_: ServerWebSocket<StreamSocket>, data: Buffer): void {
    this.#channels.receive(data)
  }

  drain(): void {
    this.#channels.drain()
  }

  close(): void {
    this.#channels?.close(false)
    if (this.#isOver) return
    this.#isOver = true
    this.#session?.close()
  }

  /** Resolves with what the status channel is to say. */
  async #run(input: ReadableStream<Uint8Array>, sizes: ReadableStream<Uint8Array>): Promise<Status> {
    let session: ExecSession
    try {
      session = await this.#start()
    } catch (error) {
      void input.cancel().catch(nothing)
      await Bun.sleep(refusalDelayMs)
      return statusOf(toApiError(error))
    }
    if (this.#isOver) session.close()
    this.#session = session
    const { stdin, stdout, stderr, exit } = session
    // A process that has closed its input drops the rest, as a pipe would.
    if (stdin) void copyIn(input, stdin).catch(nothing)
    else void input.cancel().catch(nothing)
    void followSizes(sizes, session).catch(nothing)
    // Tells the client that the streams are there, as upstream does.
    await this.#channels.send(stdout ? channel.stdout : stderr ? channel.stderr : channel.status, new Uint8Array())
    const ended = exit.then(
      ({ exitCode }) => exitStatus(exitCode),
      (error: unknown) => failureStatus(error instanceof Error ? error.message : String(error)),
    )
    await Promise.all([this.#copy(stdout, channel.stdout), this.#copy(stderr, channel.stderr)])
    return await ended
  }

  async #copy(source: ReadableStream<Uint8Array> | undefined, to: number) {
    if (!source) return
    const reader = source.getReader()
    try {
      for (;;) {
        const { done, value } = await reader.read()
        if (done || this.#isOver) return
        await this.#channels.send(to, value)
      }
    } catch {
      // The stream broke: `exit` tells why.
    } finally {
      if (this.#isOver) await reader.cancel().catch(nothing)
    }
  }
}

interface Status {
  status?: string
  message?: string
}

/** What went wrong, for protocols that tell nothing else. */
export function failureOf({ status, message }: Status): string | undefined {
  return status === 'Success' ? undefined : message
}

/** A run of JSON objects, each a size, however they are cut. */
export async function followSizes(from: ReadableStream<Uint8Array>, session: ExecSession): Promise<void> {
  const reader = from.getReader()
  let text = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const sizes = `${text}${new TextDecoder().decode(value)}`.split('}')
    text = sizes.pop()!
    for (const size of sizes) resizeTo(session, `${size}}`)
    if (text.length > 1024) return
  }
}

/** `text`: the client's terminal, as JSON. */
function resizeTo(session: ExecSession, text: string): void {
  try {
    const { Width, Height } = JSON.parse(text) as { Width?: unknown; Height?: unknown }
    if (Number.isInteger(Width) && Number.isInteger(Height)) session.resize(Width as number, Height as number)
  } catch {
    // Not a size: nothing to resize to.
  }
}

/** What the status channel says at the end. Upstream: remotecommand.NonZeroExitCodeReason. */
export function exitStatus(exitCode: number): Status {
  if (exitCode === 0) return { metadata: {}, status: 'Success' } as Status
  return {
    metadata: {},
    status: 'Failure',
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  } as Status
}

export function failureStatus(message: string): Status {
  return { metadata: {}, status: 'Failure', message, reason: 'InternalError', code: 500 } as Status
}
