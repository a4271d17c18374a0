import { type ByteStream, isResetByPod } from '../pod/pod-streams.ts'
import { joinWithPod } from './join.ts'
import { SpdyConnection, type SpdyStream, type SpdyTransport } from './spdy/connection.ts'

/** A pair of streams that belong together: the bytes, and what went wrong. */
interface Pair {
  data?: SpdyStream
  error?: SpdyStream
  timer: ReturnType<typeof setTimeout>
}

/** How long the second stream of a pair is waited for; clients open both at once. Upstream: streamCreationTimeout. */
const pairTimeoutMs = 30_000

/**
 * Port-forward over SPDY streams: each TCP connection is a `data` and an `error` stream with the same request id.
 * Upstream: k8s.io/kubelet/pkg/cri/streaming/portforward.
 */
export class PortForward {
  readonly connection: SpdyConnection
  #connect: (port: number) => Promise<ByteStream>
  #pairs = new Map<string, Pair>()

  constructor(transport: SpdyTransport, connect: (port: number) => Promise<ByteStream>) {
    this.#connect = connect
    this.connection = new SpdyConnection(transport, (stream) => this.#accept(stream))
  }

  close(): void {
    for (const pair of this.#pairs.values()) clearTimeout(pair.timer)
    this.#pairs.clear()
    this.connection.close()
  }

  #accept(stream: SpdyStream): void {
    const type = stream.headers.get('streamtype')
    const port = Number(stream.headers.get('port'))
    const isKnown = type === 'data' || type === 'error'
    if (!isKnown || !Number.isInteger(port) || port < 1 || port > 65_535) {
      stream.reset()
      return
    }
    const id = stream.headers.get('requestid') ?? `${port}`
    let pair = this.#pairs.get(id)
    if (!pair) {
      pair = { timer: setTimeout(() => this.#drop(id), pairTimeoutMs) }
      this.#pairs.set(id, pair)
    }
    pair[type] = stream
    if (!pair.data || !pair.error) return
    clearTimeout(pair.timer)
    this.#pairs.delete(id)
    void this.#forward(port, pair.data, pair.error)
  }

  #drop(id: string): void {
    const pair = this.#pairs.get(id)
    this.#pairs.delete(id)
    pair?.data?.reset()
    pair?.error?.reset()
  }

  async #forward(port: number, data: SpdyStream, error: SpdyStream): Promise<void> {
    try {
      await joinWithPod(data, await this.#connect(port))
    } catch (reason) {
      // kubectl ends all its connections when it is told an error: a reset is of this one alone.
      const text = reason instanceof Error ? reason.message : String(reason)
      if (!isResetByPod(reason)) await error.write(Buffer.from(forwardFailure(port, text)))
      data.reset()
    }
    error.end()
  }
}

/** What the client is told on the error stream. */
export function forwardFailure(port: number, reason: string): string {
  return `an error occurred forwarding to port ${port}: ${reason}`
}
