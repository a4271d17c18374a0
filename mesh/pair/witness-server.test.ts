/** Hands datagrams to the server directly, to control their sender, the clock and the disk. witness.test.ts uses UDP. */
import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import { Socket } from 'node:dgram'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import * as files from '../identity/private-file.ts'
import { decodeResponse, digestOf, encodeRequest, noCookie, signerOf } from './witness-protocol.ts'
import { WitnessServer } from './witness-server.ts'

afterEach(() => void mock.restore())
const [a, b] = [signerOf('a'.repeat(64)), signerOf('b'.repeat(64))]

async function scene() {
  const cleanUp = new DisposableStack()
  const parent = cleanUp.adopt(mkdtempSync(join(tmpdir(), 'skein-witness-')), (path) =>
    rmSync(path, { recursive: true }),
  )
  const write = spyOn(files, 'writePrivateFile').mockResolvedValue()
  const now = spyOn(performance, 'now').mockReturnValue(0)
  const [bind, send] = [spyOn(Socket.prototype, 'bind'), spyOn(Socket.prototype, 'send').mockReturnValue()]
  const log = { info() {}, debug: mock(), error: mock() }
  const open = (name = 'first', port = 0) =>
    WitnessServer.open({
      directory: join(parent, name),
      host: '127.0.0.1',
      port,
      log: log as never,
      limits: { logs: 3, logsPerAddress: 2 },
    })
  const server = await open()
  const deliver = (datagram: Buffer, address = '127.0.0.1') =>
    (bind.mock.contexts[0] as Socket).emit('message', datagram, { address, port: 1 })
  let cookie = noCookie
  const ask = async (pairing: number, { from = a, name = 'main', address = '127.0.0.1', key = server.key } = {}) => {
    const fields = {
      nonce: noCookie,
      cookie,
      log: digestOf(name),
      sender: from.key,
      partner: (from === a ? b : a).key,
      pairing,
    }
    const request = encodeRequest(fields, key, from)
    send.mockClear()
    await setImmediate(deliver(request, address))
    const response = send.mock.lastCall && decodeResponse(send.mock.lastCall[0] as Buffer, request)
    cookie = response?.cookie ?? cookie
    return response?.isToSender ? `granted ${response.pairing}` : response?.outcome
  }
  expect(await ask(0)).toBe('cookie')
  return Object.assign(cleanUp, { server, open, ask, deliver, write, send, now, log })
}

test('a grant needs a signature, a recent cookie and room, and goes to one node', async () => {
  using node = await scene()
  const { ask, now } = node
  now.mockReturnValue(10_000)
  expect([await ask(7, { key: a.key }), await ask(7), await ask(7, { from: b })]).toEqual([
    'unverified',
    'granted 7',
    'ok',
  ])
  for (const [atMs, pairing, outcome] of [
    [20_000, 8, 'granted 8'],
    [40_000, 9, 'cookie'],
    [60_000, 0, 'granted 8'],
  ] as const) {
    now.mockReturnValue(atMs)
    expect(await ask(pairing)).toBe(outcome)
  }
  const outcomes = []
  for (const [name, host] of ['x1', 'y1', 'y2', 'y2', 'z2'])
    outcomes.push(await ask(1, { name, address: `127.0.0.${host}` }))
  expect(outcomes).toEqual(['granted 1', 'full', 'cookie', 'granted 1', 'full'])
  await node.server.close()
})

test('a grant is revealed only once it is on disk, and the directory stays locked until then', async () => {
  using node = await scene()
  const { server, open, ask, write, send, log } = node
  for (const pairing of [1, 2]) {
    write.mockImplementation(() => Promise.reject(new Error('full')))
    expect([await ask(pairing), await ask(0), log.error.mock.calls.length]).toEqual(['disk', 'disk', pairing])
    write.mockResolvedValue()
    expect(await ask(0)).toBe(`granted ${pairing}`)
  }
  expect(await open('second', server.port).catch(String)).toContain('cannot be used')
  const [disk, { port }] = [Promise.withResolvers<void>(), server]
  write.mockReturnValueOnce(disk.promise)
  expect(await ask(3)).toBeUndefined()
  const closed = server.close()
  await ask(4)
  expect([await open().catch(String), server.port]).toEqual([expect.stringContaining('another witness'), port])
  disk.resolve()
  await closed
  expect(send).toHaveBeenCalledTimes(1)
  for (const name of ['first', 'second']) await (await open(name, port)).close()
})

test('requests are dropped while too many datagrams wait', async () => {
  using node = await scene()
  for (let count = 0; count < 1024; count++) node.deliver(Buffer.of(0))
  expect([await node.ask(7), await node.ask(7), node.log.debug.mock.calls]).toEqual([undefined, 'granted 7', []])
  await node.server.close()
})
