import { expect, test } from 'bun:test'
import type { ServerWebSocket } from 'bun'
import { ApiError } from '../../object/api-error.ts'
import type { ExecSession } from '../pod/pod-streams.ts'
import { chooseProtocol, commandProtocols, forwardProtocols } from './channel-protocol.ts'
import { ChannelSession } from './channel-session.ts'
import type { StreamSocket } from './session.ts'

/** The server's end of a WebSocket, and whether its client may send. */
function client() {
  const closed = Promise.withResolvers<void>()
  const free = Promise.withResolvers<void>()
  const sent: (string | Buffer)[] = []
  const state = { holds: 0 }
  const socket: ServerWebSocket<StreamSocket> = {
    sendBinary: (bytes: Uint8Array) => sent.push(Buffer.from(bytes)),
    sendText: (text: string) => sent.push(text),
    getBufferedAmount: () => 0,
    data: {},
    pong() {},
    ping: (payload: string) => socket.data.onHeartbeat?.(Buffer.from(payload)),
    close: closed.resolve,
  } as unknown as ServerWebSocket<StreamSocket>
  const source = {
    pause: () => state.holds++,
    resume() {
      if (--state.holds === 0) free.resolve()
    },
  }
  return { socket, source, sent, state, closed: closed.promise, free: free.promise }
}

const named = (name: string) => commandProtocols.find((protocol) => protocol.name === name)!

/** Says back what it got, once it was let to. */
function echo(may: Promise<void> = Promise.resolve()): ExecSession {
  const { readable, writable } = new TransformStream<Uint8Array>()
  const output = new TransformStream<Uint8Array>()
  const exit = may.then(() => readable.pipeTo(output.writable)).then(() => ({ exitCode: 0 }))
  return { stdin: writable, stdout: output.readable, exit, resize() {}, close() {} }
}

test('a client that waits with its input goes on when nothing was started', async () => {
  const { promise: started, reject: fail } = Promise.withResolvers<never>()
  const { socket, source, sent, state, closed, free } = client()
  const session = new ChannelSession(() => started, named('v4.channel.k8s.io'), source)
  session.open(socket)
  for (let part = 0; part < 3; part++) session.message(socket, Buffer.alloc(10 * 1024 * 1024))
  expect(state.holds).toBe(1)
  fail(new ApiError(400, 'BadRequest', 'no such container'))
  await closed
  expect(JSON.parse((sent[0] as Buffer).subarray(1).toString()).message).toBe('no such container')
  await free
  session.close()
})

test('a refusal reaches a client that discards what it receives right after the handshake', async () => {
  const { socket, source, sent, closed } = client()
  const refuse = () => Promise.reject(new ApiError(400, 'BadRequest', 'not running'))
  new ChannelSession(refuse, named('v5.channel.k8s.io'), source).open(socket)
  await new Promise(setImmediate)
  sent.length = 0
  await closed
  expect(sent.map((message) => JSON.parse(message.slice(1).toString()).message)).toEqual(['not running'])
})

test('input waits for a process that reads late, and all of it comes, with its end', async () => {
  const { promise: may, resolve: read } = Promise.withResolvers<void>()
  const { socket, source, sent, state, closed, free } = client()
  const session = new ChannelSession(async () => echo(may), named('v5.channel.k8s.io'), source)
  session.open(socket)
  const part = Buffer.alloc(1024 * 1024 + 1, 7)
  part[0] = 0
  for (let count = 0; count < 20; count++) session.message(socket, part)
  session.message(socket, Buffer.from([255, 0]))
  expect(state.holds).toBe(1)
  read()
  await closed
  await free
  session.close()
  const out = sent.filter((message) => message[0] === 1).reduce((sum, { length }) => sum + length - 1, 0)
  expect(out).toBe(20 * 1024 * 1024)
  expect((sent.at(-1) as Buffer).toString()).toBe('\x03{"metadata":{},"status":"Success"}')
})

test('each protocol has its own form, and its own word at the end', async () => {
  const said = async (name: string, exitCode: number) => {
    const { socket, source, sent, closed } = client()
    const stdout = new Blob(['hi']).stream()
    const session = { stdout, exit: Promise.resolve({ exitCode }), resize() {}, close() {} }
    new ChannelSession(async () => session, named(name), source).open(socket)
    await closed
    return sent.map(String)
  }
  const failure = 'command terminated with non-zero exit code: exit status 3'
  expect(await said('', 0)).toEqual(['\x01', '\x01hi'])
  expect(await said('channel.k8s.io', 3)).toEqual(['\x01', '\x01hi', `\x03${failure}`])
  expect(await said('base64.channel.k8s.io', 0)).toEqual(['1', '1aGk='])
  const [, , status] = await said('v4.base64.channel.k8s.io', 0)
  expect(Buffer.from(status!.slice(1), 'base64').toString()).toBe('{"metadata":{},"status":"Success"}')
})

test('which protocol is taken', () => {
  const javascript = ['v5', 'v4', 'v3', 'v2'].map((version) => `${version}.channel.k8s.io`)
  expect(chooseProtocol(commandProtocols, javascript).name).toBe('v5.channel.k8s.io')
  expect(chooseProtocol(commandProtocols, ['v4.channel.k8s.io', 'v5.channel.k8s.io']).name).toBe('v5.channel.k8s.io')
  expect(chooseProtocol(commandProtocols, ['base64.channel.k8s.io', 'channel.k8s.io']).isBase64).toBe(true)
  expect(chooseProtocol(forwardProtocols, []).name).toBe('')
  expect(() => chooseProtocol(forwardProtocols, ['chat'])).toThrow('none of the subprotocols is supported (chat)')
})
