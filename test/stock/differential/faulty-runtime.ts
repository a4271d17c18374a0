import { type ClientHttp2Session, connect, createServer, type ServerHttp2Stream } from 'node:http2'
import { connect as connectSocket } from 'node:net'
import { Code } from '@connectrpc/connect'

/** Decides about one call: a code fails it, undefined passes it on, and a pending promise makes it hang. */
export type Fault = () => Code | undefined | Promise<Code | undefined>

const idPattern = /[0-9a-f]{64}/g

/** A gRPC proxy in front of containerd's socket, which makes chosen calls of chosen pods fail or hang. */
export class FaultyRuntime {
  readonly #faults: { method: string; namespace: string; fault: Fault }[] = []
  /** The request that created each sandbox and container, by its ID. Later calls name only the ID. */
  readonly #creations = new Map<string, string>()
  readonly #server = createServer()
  readonly #containerd: ClientHttp2Session

  constructor(
    readonly socketPath: string,
    containerdSocket: string,
  ) {
    this.#containerd = connect('http://localhost', { createConnection: () => connectSocket(containerdSocket) })
    this.#server.on('stream', (stream: ServerHttp2Stream, headers) => {
      // A client may cancel its call at any time.
      stream.on('error', () => {})
      const chunks: Buffer[] = []
      stream.on('data', (chunk: Buffer) => chunks.push(chunk))
      const { ':path': path = '', 'containerd-namespace': namespace } = headers
      stream.on('end', () => void this.#answer(stream, path, namespace, Buffer.concat(chunks)))
    })
    this.#server.listen(socketPath)
  }

  /** Applies to the calls of `method` that mention `namespace`, or a sandbox or container in it. */
  inject(method: string, namespace: string, fault: Fault): void {
    this.#faults.push({ method, namespace, fault })
  }

  close(): void {
    this.#containerd.destroy()
    this.#server.close()
  }

  async #answer(stream: ServerHttp2Stream, path: string, namespace: unknown, request: Buffer): Promise<void> {
    const text = request.toString('latin1')
    const mentions = text + (text.match(idPattern) ?? []).map((id) => this.#creations.get(id))
    const found = this.#faults.find((one) => path.endsWith(`/${one.method}`) && mentions.includes(one.namespace))
    const code = await found?.fault()
    if (stream.destroyed || this.#containerd.destroyed) return
    const grpc = { 'content-type': 'application/grpc' }
    if (code !== undefined) {
      const status = { 'grpc-status': code, 'grpc-message': `injected fault: ${Code[code]}` }
      return stream.respond({ ':status': 200, ...grpc, ...status }, { endStream: true })
    }
    const scope = namespace ? { 'containerd-namespace': `${namespace}` } : {}
    const call = this.#containerd.request({ ':method': 'POST', ':path': path, te: 'trailers', ...grpc, ...scope })
    let trailers = {}
    call.on('error', () => stream.destroy())
    call.on('response', (headers) => {
      const endStream = 'grpc-status' in headers
      if (!stream.destroyed) stream.respond({ ...headers }, { endStream, waitForTrailers: !endStream })
    })
    call.on('data', (chunk: Buffer) => {
      if (/RunPodSandbox|CreateContainer/.test(path)) this.#creations.set(chunk.toString('latin1').slice(-64), text)
      if (!stream.destroyed) stream.write(chunk)
    })
    call.on('trailers', (received) => {
      trailers = { ...received }
    })
    call.on('end', () => stream.end())
    stream.on('wantTrailers', () => stream.sendTrailers(trailers))
    stream.on('close', () => call.close())
    call.end(request)
  }
}
