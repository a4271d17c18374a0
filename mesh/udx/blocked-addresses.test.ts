import { expect, test } from 'bun:test'
import { once } from 'node:events'
import { UDX } from './udx.ts'

test('to a barred host nothing is sent, from one nothing is taken, and no address there is told', async () => {
  const [blocked, free] = ['127.0.0.9', '127.0.0.1']
  const udx = new UDX({ isBlocked: (host) => host === blocked })
  const careless = new UDX()
  const [own, inside, outside] = [udx.createSocket(), careless.createSocket(), careless.createSocket()]
  own.bind(0, free)
  inside.bind(0, blocked)
  outside.bind(0, free)
  const heard: string[] = []
  own.on('message', (bytes: Buffer) => heard.push(`own: ${bytes}`))
  inside.on('message', (bytes: Buffer) => heard.push(`inside: ${bytes}`))
  const portOf = (socket: typeof own) => socket.address()!.port
  own.trySend(Buffer.from('one'), portOf(inside), blocked)
  inside.trySend(Buffer.from('two'), portOf(own), free)
  const answered = once(own, 'message')
  // After the others: loopback keeps the order of one receiver's datagrams.
  outside.trySend(Buffer.from('three'), portOf(own), free)
  await answered
  const last = once(inside, 'message')
  outside.trySend(Buffer.from('four'), portOf(inside), blocked)
  await last
  expect(heard).toEqual(['own: three', 'inside: four'])
  expect(new UDX({ isBlocked: () => true }).networkInterfaces()).toEqual([])
  expect(careless.networkInterfaces()).not.toEqual([])
  await Promise.all([own, inside, outside].map((socket) => socket.close()))
})
