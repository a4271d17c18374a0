import { afterEach, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { SocketSession } from './socket-session.ts'
import { send, TunnelReader } from './tunnel-io.ts'

let server: ReturnType<typeof createServer>
afterEach(() => server.close())

async function pair(remotePublicKey?: Buffer) {
  const [own, other] = [NoiseSecretStream.keyPair(), NoiseSecretStream.keyPair()]
  server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const sender = new SocketSession(socket, { keyPair: own, remotePublicKey: remotePublicKey ?? other.publicKey })
  const [accepted] = await once(server, 'connection')
  const receiver = new SocketSession(accepted, { keyPair: other })
  const closed = Promise.all([socket, accepted].map((one) => new Promise((resolve) => one.on('close', resolve))))
  return { sender, receiver, socket, closed, key: own.publicKey.toString('hex') }
}

async function opened() {
  const ends = await pair()
  expect((await Promise.all([ends.receiver.peerKey, ends.sender.peerKey]))[0]).toBe(ends.key)
  return { ...ends, sending: ends.sender.open(), receiving: await ends.receiver.accept() }
}

test('a tunnel carries all bytes and both ends, and then closes its connection', async () => {
  const { sending, receiving, closed } = await opened()
  const bytes = randomBytes(3_000_000)
  const stored = new TunnelReader(sending).chunk()
  void send(sending, bytes).then(() => sending.end(null))
  const [reader, chunks] = [new TunnelReader(receiving), [] as Buffer[]]
  for (let chunk = await reader.chunk(); chunk; chunk = await reader.chunk()) chunks.push(chunk)
  receiving.end(null)
  expect(await stored).toBeUndefined()
  expect(Buffer.concat(chunks).equals(bytes)).toBe(true)
  await closed
})

test("the sender gets the receiver's reason", async () => {
  const { sending, receiving, closed } = await opened()
  const result = new TunnelReader(sending).chunk().catch((error) => error.message)
  receiving.destroy(new Error('the disk is full'))
  expect(await result).toBe('the disk is full')
  await closed
})

test('a lost connection is an error, and not the end of the data', async () => {
  const { receiving, socket } = await opened()
  const result = new TunnelReader(receiving).chunk().catch((error) => error)
  socket.destroy()
  expect(await result).toBeInstanceOf(Error)
})

test('a listener with another key is refused', async () => {
  const { sender, receiver } = await pair(NoiseSecretStream.keyPair().publicKey)
  const results = await Promise.allSettled([sender.peerKey, receiver.peerKey])
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
})
