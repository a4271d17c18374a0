import { expect, test } from 'bun:test'
import { addressOf, formatAddress } from '../../../../network/address/address.ts'
import { pageFrame, readBidFrame, readPageFrame, readUnverifiedBidFrame } from '../responder/bid-frames.ts'
import { Carriers, carrierSilenceMs } from './carriers.ts'
import { connectionsIn, PageSender, PageWriter } from './connection-pages.ts'
import { OwnConnections } from './own-connections.ts'
import { StoredConnections } from './stored-connections.ts'

const address = '192.168.1.240'
const key = new Uint8Array(32)
const [holding, waiting] = [(): boolean => true, (): boolean => false]
const bidder = (n: number) => ({
  node: `n${n}`,
  hardware: `02000000000${n}`,
  nextHops: [`192.168.1.${n}`, `fe80::${n}`],
})

function pagesOf(count: number, client = '10.0.0.1'): string[] {
  const writer = new PageWriter()
  for (let port = 1; port <= count; port++) writer.add({ client: addressOf(client), clientPort: port, port: 443 })
  return writer.pages
}

/** A node that sends its list to `carriers` in real frames. */
function carrier(n: number, carriers: Carriers) {
  const sender = new PageSender()
  const election = { follows: () => true, holds: holding, rivalsFor: () => ['standby'] }
  const send = (nowMs: number): number => {
    const due = sender.due(election, nowMs)
    for (const page of due) {
      const frame = pageFrame({ ...page, hardware: bidder(n).hardware, nextHop: `192.168.1.${n}` }, key)
      carriers.heardPage(readPageFrame(frame, key)!, nowMs)
    }
    return due.length
  }
  return { sender, election, send }
}

test('the holder forwards to a silent carrier for a while, and then resets its clients once', () => {
  const carriers = new Carriers()
  const { sender, send } = carrier(1, carriers)
  sender.set(address, pagesOf(50_000))
  while (sender.hasUnsent) send(0)
  expect(carriers.decide(waiting, 0, 1000)).toEqual({ forwardings: [], resets: [], orphaned: [] })
  const forwardings = [{ address, nextHop: '192.168.1.1', hardware: ['020000000001'], earlier: [] }]
  expect(carriers.decide(holding, 0, carrierSilenceMs - 1)).toEqual({ forwardings, resets: [], orphaned: [] })
  const gone = carriers.decide(holding, 0, carrierSilenceMs)
  expect(gone.forwardings).toEqual([])
  expect(new Set(connectionsIn(gone.resets[0]!.pages, address).map(({ clientPort }) => clientPort)).size).toBe(50_000)
  expect(carriers.decide(holding, 0, carrierSilenceMs + 1).resets).toEqual([])
})

test("a holder's own isolation does not count as the carrier's silence", () => {
  const carriers = new Carriers()
  carriers.heardHolder(address, bidder(1), 0)
  expect(carriers.decide(holding, 60_000, 65_000).forwardings).toHaveLength(1)
})

test('a node that takes the address much later still resets the clients', () => {
  const carriers = new Carriers()
  const { sender, send } = carrier(1, carriers)
  sender.set(address, pagesOf(3))
  send(0)
  expect([60_000, 61_000].map((nowMs) => carriers.decide(waiting, 0, nowMs).orphaned)).toEqual([[address], []])
  expect(carriers.decide(holding, 0, 300_000).resets).toHaveLength(1)
})

test('a final list resets at once, but only when it is complete', () => {
  const carriers = new Carriers()
  const { sender, send } = carrier(1, carriers)
  sender.set(address, pagesOf(5000), true)
  send(0)
  expect(carriers.decide(holding, 0, 0).resets).toEqual([])
  while (sender.hasUnsent) send(0)
  expect(connectionsIn(carriers.decide(holding, 0, 0).resets[0]!.pages, address).toArray()).toHaveLength(5000)
})

test('after two moves, the first holder gets the connections that it lists', () => {
  const carriers = new Carriers()
  const { sender, send } = carrier(1, carriers)
  sender.set(address, pagesOf(2))
  for (const nowMs of [100, 600]) carriers.heardHolder(address, bidder(2), nowMs)
  // It believes for a moment that it holds the address.
  carriers.heardHolder(address, bidder(1), 700)
  send(700)
  expect(carriers.decide(holding, 0, 800).forwardings).toEqual([
    {
      address,
      nextHop: '192.168.1.2',
      hardware: ['020000000001', '020000000002'],
      earlier: [{ nextHop: '192.168.1.1', pages: pagesOf(2) }],
    },
  ])
})

test('a holder without an address, or with a malformed address, gets nothing forwarded', () => {
  const carriers = new Carriers()
  carriers.heardHolder(address, { node: 'old', hardware: '020000000001' }, 0)
  carriers.heardHolder(address, { node: 'odd', hardware: '020000000002', nextHops: ['1.2.3.4; flush ruleset'] }, 0)
  carriers.heardHolder(address, { ...bidder(3), hardware: 'flush ruleset' }, 0)
  expect(carriers.decide(holding, 0, 1).forwardings).toEqual([])
})

test('only changes are sent, a new rival gets everything, all nodes do after a move, and an empty list is sent once', () => {
  const { sender, election, send } = carrier(1, new Carriers())
  sender.set(address, [])
  expect(send(0)).toBe(0)
  sender.set(address, pagesOf(300))
  expect(send(0)).toBe(4)
  sender.set(address, pagesOf(301))
  expect([send(1), send(2), send(1001)]).toEqual([1, 0, 1])
  election.rivalsFor = () => ['another']
  expect(send(1001)).toBe(4)
  election.holds = waiting
  expect(sender.due(election, 1001).map(({ to }) => to)).toEqual([[], [], [], []])
  sender.set(address, [])
  expect([send(1002), send(60_000)]).toEqual([1, 0])
})

test('a full IPv6 page fits a frame, which other keys and the reader of bids ignore', () => {
  const six = 'fd00:1111:2222:3333:4444:5555:6666:7777'
  const [connections] = pagesOf(100, six)
  const page = {
    hardware: '020000000001',
    nextHop: six,
    address: six,
    index: 2047,
    count: 2048,
    connections: connections!,
  }
  const frame = pageFrame({ ...page, isFinal: true }, key)
  expect(frame.length).toBeLessThan(1280)
  expect(formatAddress(connectionsIn([readPageFrame(frame, key)!.connections], six).next().value!.client)).toBe(six)
  const ignored = [readPageFrame(frame, Uint8Array.of(1)), readBidFrame(frame, key), readUnverifiedBidFrame(frame)]
  expect(ignored).toEqual([undefined, undefined, undefined])
})

test('a new connection is listed at once, and stays until a reading could have seen it', () => {
  const own = new OwnConnections()
  const ports = () =>
    connectionsIn(own.pagesOf(address), address)
      .map(({ clientPort }) => clientPort)
      .toArray()
  const syn = { client: addressOf('10.0.0.1'), clientPort: 7, port: 443 }
  own.add({ opened: [[address, syn]], isIncomplete: false }, 1000)
  own.replace(new Map([[address, pagesOf(2)]]), 2000)
  expect(ports()).toEqual([1, 2, 7])
  own.replace(new Map([[address, pagesOf(2)]]), 32_000)
  expect([ports(), own.hasRecent]).toEqual([[1, 2], false])
  own.isIncomplete = false
  own.add({ opened: Array(5000).fill([address, syn]), isIncomplete: false }, 33_000)
  expect([ports().length, own.isIncomplete]).toEqual([4098, true])
})

test('a stored list of connections of format 1 is read, and a damaged file is ignored', async () => {
  const read = async (path: string) => {
    const stored = new StoredConnections(path)
    await stored.load()
    return [...stored.pending].flatMap(([own, pages]) =>
      [...connectionsIn(pages, own)].map(({ client, clientPort, port }) => [
        formatAddress(client),
        clientPort,
        own,
        port,
      ]),
    )
  }
  expect(await read(`${import.meta.dir}/../../../../../test/fixtures/connections-1.json`)).toEqual([
    ['192.168.1.7', 40_000, address, 443],
    ['fd00::7', 40_000, 'fd00::f0', 443],
  ])
  expect(await read(import.meta.path)).toEqual([])
})
