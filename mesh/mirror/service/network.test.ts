/** What two real mirror processes send to each other, and what they refuse. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { output } from '../../../test/lab/command.ts'
import { createGreeting, greetingBytes, nonceBytes } from './encryption.ts'
import { createMirror, fromSource, link, newKey, openVolume, overwrite, port, Server } from './test/servers.ts'

setDefaultTimeout(120_000)

const dial = (from: string, to: Server): Socket =>
  connect({ host: to.address, port, localAddress: from }).on('error', () => {})

/** Sends the bytes, and returns all that arrives until the standby closes the connection. */
async function responseTo(bytes: Uint8Array, from: string, to: Server): Promise<Buffer> {
  const socket = dial(from, to)
  const chunks: Buffer[] = []
  socket.on('data', (chunk: Buffer) => chunks.push(chunk)).write(bytes)
  await new Promise((resolve) => socket.once('close', resolve))
  return Buffer.concat(chunks)
}

/** Passes the primary's connections on, records what it sends, and can change one bit of that. */
async function relayBetween(primary: Server, standby: Server, key: string) {
  const sent: Buffer[][] = []
  const relay = { sent, damagesNext: false, [Symbol.dispose]: () => void server.close() }
  const server = createServer((near) => {
    const far = dial(primary.address, standby)
    const recording: Buffer[] = []
    sent.push(recording)
    near.on('error', () => {}).on('close', () => far.destroy())
    near.on('data', (chunk: Buffer) => {
      if (relay.damagesNext && chunk.length > 4096) {
        chunk[2048]! ^= 1
        relay.damagesNext = false
      }
      recording.push(chunk)
      far.write(chunk)
    })
    far.on('close', () => near.destroy()).pipe(near)
  })
  await once(server.listen(0, standby.address), 'listening')
  await standby.control.request('accept', 'orders', { local: standby.address, remote: primary.address, port, key })
  const route = { local: primary.address, remote: standby.address, port: (server.address() as AddressInfo).port }
  await primary.control.request('connect', 'orders', { ...route, key })
  await primary.untilStatus('orders', { link: 'in-sync' })
  return relay
}

test('the wire shows no plaintext, and neither a changed frame nor a replay reaches the image', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await openVolume(a, b, 'orders', 8)
  using relay = await relayBetween(a, b, newKey())
  const [first, second] = [randomBytes(16384), randomBytes(16384)]
  await overwrite(a.files('orders').device, 0, first)
  const recorded = Buffer.concat(relay.sent[0]!)
  expect(recorded.length).toBeGreaterThan(first.length)
  for (const secret of [first.subarray(0, 16), 'orders', 'write']) expect(recorded.includes(secret)).toBe(false)

  relay.damagesNext = true
  await overwrite(a.files('orders').device, 0, second)
  expect(relay.sent).toHaveLength(2)
  expect((await responseTo(recorded, a.address, b)).length).toBeLessThanOrEqual(nonceBytes)
  await overwrite(a.files('orders').device, 1 << 20, first)
  expect(relay.sent).toHaveLength(2)
  expect((await readFile(b.files('orders').image)).subarray(0, second.length).equals(second)).toBe(true)
})

test('only the primary with the key and the address connects, and it learns why the standby refuses it', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await openVolume(a, b, 'v', 8)
  const key = newKey()
  await b.control.request('accept', 'v', { local: b.address, remote: a.address, port, key })
  await a.control.request('connect', 'v', { local: a.address, remote: b.address, port, key: newKey() })
  await a.untilStatus('v', ({ linkProblem }) => linkProblem?.message.includes('key'))
  expect(b.status('v')).toMatchObject({ link: 'absent', header: { epoch: 0 } })

  const greeting = createGreeting({ volume: 'v', key })
  const hugeFrame = Buffer.concat([greeting, Buffer.from([0, 0, 1, 0])])
  expect(await responseTo(greeting, b.address, b)).toBeEmpty()
  expect(await responseTo(randomBytes(greetingBytes), a.address, b)).toBeEmpty()
  expect((await responseTo(hugeFrame, a.address, b)).length).toBeLessThanOrEqual(nonceBytes)

  const silent = Array.from({ length: 100 }, () => dial(a.address, b).resume())
  await Promise.all(silent.map((socket) => once(socket, 'connect')))
  await link(a, b, 'v', key)
  await a.untilStatus('v', { link: 'in-sync' })
  expect(a.status('v')!.linkProblem).toBeUndefined()
  for (const socket of silent) socket.destroy()

  await b.control.request('close', 'v', {})
  await b.control.request('openPrimary', 'v', { ...b.files('v'), epoch: 2 })
  await b.control.request('close', 'v', {})
  await b.control.request('openStandby', 'v', b.files('v'))
  await link(a, b, 'v')
  await a.untilStatus('v', ({ linkProblem }) => linkProblem?.code === 'old-epoch')
})

test('a standby that stops responding holds only its own volume, and is disconnected', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await using c = await Server.create()
  await createMirror(a, b, 'slow', 8)
  await createMirror(a, c, 'fast', 8)
  b.process.kill('SIGSTOP')
  let isConfirmed = false
  const held = overwrite(a.files('slow').device, 0, randomBytes(8 << 20)).then(() => (isConfirmed = true))
  await overwrite(a.files('fast').device, 0, randomBytes(1 << 20))
  await a.untilStatus('slow', { link: 'absent', isServing: false })
  expect(isConfirmed).toBe(false)
  b.process.kill('SIGCONT')
  await held
  await output(['cmp', a.files('slow').image, b.files('slow').image])
})

test('both sides of an idle mirror notice a network that drops everything, and meet again', async () => {
  const [, ...script] = fromSource.argv
  const behind = (...argv: string[]) => ({ executable: argv[0]!, argv: [...argv, fromSource.executable, ...script] })
  await using a = await Server.create(behind('unshare', '--net'))
  const inside = ['nsenter', '--net', '--target', `${a.process.pid}`]
  await using b = await Server.create(behind(...inside))
  await output([...inside, 'ip', 'link', 'set', 'lo', 'up'])
  await createMirror(a, b, 'v', 8)
  await output([
    ...inside,
    'nft',
    'add table ip cable; add chain ip cable in { type filter hook input priority 0; policy drop; }',
  ])
  for (const server of [a, b]) await server.untilStatus('v', { link: 'absent' })
  await output([...inside, 'nft', 'delete table ip cable'])
  await a.untilStatus('v', { link: 'in-sync' })
})
