import { expect, test } from 'bun:test'
import { Socket } from 'node:net'
import { raceConnections } from './dial.ts'

const { signal } = new AbortController()

test('a slow attempt stays open while later addresses are tried', async () => {
  const opened = new Map<string, Socket>()
  const open = (address: string): Socket => {
    const socket = new Socket()
    opened.set(address, socket)
    if (address === '2001:db8::1') setImmediate(() => socket.destroy(new Error('unreachable')))
    if (opened.size === 3) setImmediate(() => opened.get('192.0.2.1')!.emit('connect'))
    return socket
  }
  const winner = await raceConnections(['192.0.2.1', '192.0.2.2', '2001:db8::1'], open, signal)
  expect([...opened].filter(([, { destroyed }]) => !destroyed)).toEqual([['192.0.2.1', winner]])
  winner.destroy()
})

test("if all attempts fail, the error is the preferred address's", async () => {
  const open = (address: string): Socket => new Socket().destroy(new Error(address))
  await expect(raceConnections(['192.0.2.1', '2001:db8::1'], open, signal)).rejects.toThrow('192.0.2.1')
})
