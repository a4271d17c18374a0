/** Exec, attach and port-forward. They take an end for a success exactly when client-go does. */
import { SpdyConnection, type SpdyStream } from '../../../api/server/stream/spdy/connection.ts'
import { messagesOf, openWebSocket, sendMessage, type Wire } from './wire.ts'

export interface Exchange {
  /** The input ends when this does. */
  input?: AsyncIterable<Buffer>
  onOutput(bytes: Uint8Array): void
  onErrorOutput(bytes: Uint8Array): void
}

/** Returns the exit code, or throws. */
export type Protocol = (wire: Wire, path: string, exchange: Exchange) => Promise<number>

function exitCodeOf(text: string): number {
  if (text === '') return 0
  const { status, reason, message, details } = JSON.parse(text)
  if (status === 'Success') return 0
  if (reason !== 'NonZeroExitCode') throw new Error(message)
  return Number(details.causes[0].message)
}

async function sendOnChannel(wire: Wire, input: Exchange['input']): Promise<void> {
  if (!input) return
  for await (const chunk of input) await sendMessage(wire, Buffer.concat([Buffer.from([0]), chunk]))
  await sendMessage(wire, Buffer.from([255, 0]))
}

async function sendOnStream(stream: SpdyStream, input: Exchange['input']): Promise<void> {
  for await (const chunk of input!) await stream.write(chunk)
  stream.end()
}

async function readStream({ readable }: SpdyStream, take: (bytes: Uint8Array) => void): Promise<void> {
  for await (const bytes of readable) take(bytes)
}

async function* chunksOf(wire: Wire): AsyncGenerator<Buffer> {
  for (;;) yield await wire.chunk()
}

/** With `endsByReset`, a lost connection ends the streams normally, as in client-go. */
function connectSpdy(source: AsyncIterable<Buffer>, send: (bytes: Buffer) => Promise<void>, endsByReset: boolean) {
  const connection = new SpdyConnection({ send, close() {} }, () => {}, endsByReset)
  const receive = async () => {
    for await (const bytes of source) await connection.receive(bytes)
  }
  // The streams report the end.
  void receive()
    .catch(() => {})
    .then(() => connection.close())
  return (headers: Record<string, string>) => connection.open(new Map(Object.entries(headers)))
}

async function upgradeToSpdy(wire: Wire, path: string, protocol: string, endsByReset: boolean) {
  const headers = ['Connection: Upgrade', 'Upgrade: SPDY/3.1', `X-Stream-Protocol-Version: ${protocol}`]
  await wire.request('POST', path, headers)
  return connectSpdy(chunksOf(wire), (bytes) => wire.write(bytes), endsByReset)
}

export const commandProtocols: Record<string, Protocol> = {
  async websocket(wire, path, { input, onOutput, onErrorOutput }) {
    await openWebSocket(wire, path, 'v5.channel.k8s.io')
    void sendOnChannel(wire, input)
    let status = ''
    for await (const message of messagesOf(wire)) {
      if (message[0] === 1) onOutput(message.subarray(1))
      else if (message[0] === 2) onErrorOutput(message.subarray(1))
      else status += message.subarray(1)
    }
    return exitCodeOf(status)
  },
  async spdy(wire, path, { input, onOutput, onErrorOutput }) {
    const open = await upgradeToSpdy(wire, path, 'v4.channel.k8s.io', true)
    const status = await open({ streamtype: 'error' })
    const stdin = input && (await open({ streamtype: 'stdin' }))
    const [stdout, stderr] = [await open({ streamtype: 'stdout' }), await open({ streamtype: 'stderr' })]
    if (stdin) void sendOnStream(stdin, input)
    await Promise.all([readStream(stdout, onOutput), readStream(stderr, onErrorOutput)])
    return exitCodeOf(await new Response(status.readable).text())
  },
}

export const forwardedPort = 7000

async function forwardOverSpdy(open: ReturnType<typeof connectSpdy>, { input, onOutput }: Exchange): Promise<number> {
  const headers = { port: `${forwardedPort}`, requestid: '0' }
  const error = await open({ ...headers, streamtype: 'error' })
  error.end()
  const data = await open({ ...headers, streamtype: 'data' })
  void sendOnStream(data, input)
  const [failure] = await Promise.all([new Response(error.readable).text(), readStream(data, onOutput)])
  if (failure !== '') throw new Error(failure)
  return 0
}

export const forwardProtocols: Record<string, Protocol> = {
  async spdy(wire, path, exchange) {
    return forwardOverSpdy(await upgradeToSpdy(wire, path, 'portforward.k8s.io', false), exchange)
  },
  async 'spdy-in-websocket'(wire, path, exchange) {
    await openWebSocket(wire, path, 'SPDY/3.1+portforward.k8s.io')
    const open = connectSpdy(messagesOf(wire), (bytes) => sendMessage(wire, bytes), false)
    return forwardOverSpdy(open, exchange)
  },
  async websocket(wire, path, { input, onOutput }) {
    await openWebSocket(wire, `${path}?ports=${forwardedPort}`, 'v5.channel.k8s.io')
    void sendOnChannel(wire, input)
    // Each channel begins with the port.
    let heads = 2
    for await (const message of messagesOf(wire)) {
      if (heads-- > 0) continue
      if (message[0] !== 0) throw new Error(message.subarray(1).toString())
      onOutput(message.subarray(1))
    }
    return 0
  },
}
