import type { ApiError } from '../../object/api-error.ts'
import { statusOf } from '../../object/status.ts'
import type { AttachOptions, ExecSession } from '../pod/pod-streams.ts'
import { exitStatus, failureOf, failureStatus, followSizes } from './channel-session.ts'
import { copyIn, copyOut } from './copy.ts'
import { SpdyConnection, type SpdyStream, type SpdyTransport } from './spdy/connection.ts'

/** Of exec and attach over SPDY, the newest first: v3 brought the size of terminals, v4 exit codes. */
export const remoteCommandProtocols = [
  { name: 'v4.channel.k8s.io', hasResize: true, hasStatus: true },
  { name: 'v3.channel.k8s.io', hasResize: true, hasStatus: false },
  { name: 'v2.channel.k8s.io', hasResize: false, hasStatus: false },
  { name: 'channel.k8s.io', hasResize: false, hasStatus: false },
]

type Protocol = (typeof remoteCommandProtocols)[number]

const streamsTimeoutMs = 30_000

/**
 * Exec or attach over SPDY streams, one for each of error, stdin, stdout, stderr and resize: starts once the client
 * has opened those it asked for. Upstream: k8s.io/kubelet/pkg/cri/streaming/remotecommand/httpstream.go.
 */
export class SpdyExec {
  readonly connection: SpdyConnection
  #protocol: Protocol
  #expected: Set<string>
  #streams = new Map<string, SpdyStream>()
  #start: () => Promise<ExecSession>
  #session: ExecSession | undefined
  #timer: ReturnType<typeof setTimeout>

  constructor(transport: SpdyTransport, protocol: Protocol, options: AttachOptions, start: () => Promise<ExecSession>) {
    this.#protocol = protocol
    this.#start = start
    this.#expected = new Set(['error'])
    for (const name of ['stdin', 'stdout', 'stderr'] as const) if (options[name]) this.#expected.add(name)
    if (options.tty && protocol.hasResize) this.#expected.add('resize')
    this.connection = new SpdyConnection(transport, (stream) => this.#accept(stream))
    this.#timer = setTimeout(() => this.close(), streamsTimeoutMs)
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#session?.close()
    this.connection.close()
  }

  #accept(stream: SpdyStream): void {
    const type = stream.headers.get('streamtype') ?? ''
    if (!this.#expected.has(type) || this.#streams.has(type)) {
      stream.reset()
      return
    }
    this.#streams.set(type, stream)
    // client-go takes a lost connection for the end of its streams, and an empty status for success. With the status
    // begun, it reports incomplete JSON instead.
    if (type === 'error' && this.#protocol.hasStatus) void stream.write(Buffer.from(' '))
    if (this.#streams.size < this.#expected.size) return
    clearTimeout(this.#timer)
    void this.#run()
  }

  async #run(): Promise<void> {
    const error = this.#streams.get('error')!
    let status: object
    try {
      this.#session = await this.#start()
      status = await this.#copy(this.#session)
    } catch (reason) {
      const text = reason instanceof Error ? reason.message : String(reason)
      status = isApiError(reason) ? statusOf(reason) : failureStatus(text)
    }
    const said = this.#protocol.hasStatus ? JSON.stringify(status) : failureOf(status)
    if (said !== undefined) await error.write(Buffer.from(said))
    for (const stream of this.#streams.values()) stream.end()
  }

  async #copy(session: ExecSession): Promise<object> {
    if (this.connection.isClosed) session.close()
    const input = this.#streams.get('stdin')
    // A process that has closed its input drops the rest, as a pipe would.
    if (input && session.stdin) void copyIn(input.readable, session.stdin).catch(() => {})
    const resize = this.#streams.get('resize')
    if (resize) void followSizes(resize.readable, session).catch(() => {})
    const [exit] = await Promise.all([
      session.exit.then(
        ({ exitCode }) => exitStatus(exitCode),
        (reason: unknown) => failureStatus(reason instanceof Error ? reason.message : String(reason)),
      ),
      this.#copyOut(session.stdout, 'stdout'),
      this.#copyOut(session.stderr, 'stderr'),
    ])
    return exit
  }

  /** A stream that breaks is over: `exit` tells why. */
  async #copyOut(source: ReadableStream<Uint8Array> | undefined, name: string): Promise<void> {
    if (source) await copyOut(source, this.#streams.get(name)).catch(() => {})
  }
}

function isApiError(reason: unknown): reason is ApiError {
  return reason instanceof Error && reason.name === 'ApiError'
}
