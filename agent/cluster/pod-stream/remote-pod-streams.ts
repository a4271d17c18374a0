import { ApiError } from '../../../api/object/api-error.ts'
import { tooManyRequests } from '../../../api/object/status.ts'
import type {
  AttachOptions,
  ByteStream,
  ExecOptions,
  ExecSession,
  LogOptions,
  PodRef,
  PodStreams,
} from '../../../api/server/pod/pod-streams.ts'
import type { OwnerCounts } from '../../../mesh/concurrency/owner-counts.ts'
import type { PeerKey } from '../../../mesh/link/links.ts'
import { send } from '../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel, Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { readableOf, writableOf } from './byte-stream.ts'
import { encodeJson, FrameReader, kinds } from './frame.ts'
import { remoteCommand } from './remote-command.ts'
import { type CommandStreams, errorOf, type PodStreamRequest, podStreamPurpose } from './request.ts'

const openTimeoutMs = 10_000
/** A quarter of the tunnels that two nodes can have: other namespaces and the store need them too. */
export const maxStreamsOfNamespace = 256

/** Streams of the pods on another node. Each stream has its own tunnel. */
export class RemotePodStreams implements PodStreams {
  readonly #tunnels: Tunnels
  readonly #peer: PeerKey
  readonly #open: OwnerCounts

  /** `open` counts streams by node and namespace, and outlives this object. */
  constructor(tunnels: Tunnels, peer: PeerKey, open: OwnerCounts) {
    this.#open = open
    this.#tunnels = tunnels
    this.#peer = peer
  }

  async logs(pod: PodRef, options: LogOptions): Promise<ReadableStream<Uint8Array>> {
    const { tunnel, reader } = await this.#ask({ verb: 'logs', pod, options })
    tunnel.end(null)
    return readableOf(tunnel, reader)
  }

  async exec(pod: PodRef, options: ExecOptions): Promise<ExecSession> {
    const { tunnel, reader, answer } = await this.#ask({ verb: 'exec', pod, options })
    return remoteCommand(tunnel, reader, answer as CommandStreams)
  }

  async attach(pod: PodRef, options: AttachOptions): Promise<ExecSession> {
    const { tunnel, reader, answer } = await this.#ask({ verb: 'attach', pod, options })
    return remoteCommand(tunnel, reader, answer as CommandStreams)
  }

  async portForward(pod: PodRef, port: number, byAddress?: boolean): Promise<ByteStream> {
    const { tunnel, reader } = await this.#ask({ verb: 'portForward', pod, port, byAddress })
    return { readable: readableOf(tunnel, reader), writable: writableOf(tunnel) }
  }

  nodePage(nodeName: string, path: string): Promise<ReadableStream<Uint8Array>> {
    return this.#ofNode('nodePage', nodeName, path)
  }

  nodeFile(nodeName: string, path: string): Promise<ReadableStream<Uint8Array>> {
    return this.#ofNode('nodeFile', nodeName, path)
  }

  async #ofNode(verb: 'nodePage' | 'nodeFile', nodeName: string, path: string): Promise<ReadableStream<Uint8Array>> {
    const pod = { namespace: '', name: '', uid: '', nodeName }
    const { tunnel, reader } = await this.#ask({ verb, pod, options: { path } })
    tunnel.end(null)
    return readableOf(tunnel, reader)
  }

  /** Throws the error of the other node's worker, or 503 if that node is unreachable. */
  async #ask(request: PodStreamRequest): Promise<{ tunnel: Tunnel; reader: FrameReader; answer: unknown }> {
    const { verb, pod } = request
    const owner = `${pod.nodeName}/${pod.namespace}`
    if (this.#open.of(owner) >= maxStreamsOfNamespace) {
      const target = pod.namespace === '' ? 'the status and metrics' : `pods of namespace "${pod.namespace}"`
      throw tooManyRequests(
        `the limit of ${maxStreamsOfNamespace} open streams to ${target} on node "${pod.nodeName}" is reached`,
        1,
      )
    }
    this.#open.add(owner, 1)
    let tunnel: Tunnel | undefined
    try {
      tunnel = await this.#tunnels.open(this.#peer, { purpose: podStreamPurpose, metadata: { verb } }, openTimeoutMs)
      tunnel.once('close', () => this.#open.add(owner, -1))
      // Tunnel errors are reported by its reads and writes.
      tunnel.on('error', () => {})
      await send(tunnel, encodeJson(kinds.request, request))
      const reader = new FrameReader(tunnel)
      const frame = await reader.next()
      if (frame?.kind === kinds.refusal) throw errorOf(frame.content)
      if (frame?.kind !== kinds.answer) throw new Error('the node did not respond')
      return { tunnel, reader, answer: JSON.parse(frame.content.toString()) }
    } catch (error) {
      if (tunnel) tunnel.destroy()
      else this.#open.add(owner, -1)
      if (error instanceof ApiError) throw error
      const { message } = error as Error
      throw new ApiError(503, 'ServiceUnavailable', `node "${pod.nodeName}" cannot be reached: ${message}`)
    }
  }
}
