import { afterEach, expect, test } from 'bun:test'
import { introduce, LinkCase, linked, linkedBy, nowhere, transfer } from '../lab/link-case.ts'
import type { NatKind } from '../lab/nat-lab.ts'
import type { RemotePeer } from '../lab/remote-peer.ts'

// The placements of two nodes that links-nat.test.ts does not cover.
let links: LinkCase
afterEach(async () => {
  await links.close()
})

const megabyte = 1024 * 1024
const timeoutMs = 900_000

async function open(left: NatKind, right: NatKind): Promise<[RemotePeer, RemotePeer]> {
  links = await LinkCase.open()
  return links.sites(left, right)
}

/** Slows a peer's uploads, so that its transfer is still running when `event` has happened. */
async function slowedUntil({ host }: RemotePeer, event: () => Promise<unknown>): Promise<void> {
  await host.output('tc qdisc add dev eth0 root tbf rate 2mbit burst 256k latency 50ms'.split(' '))
  await event()
  await host.output('tc qdisc del dev eth0 root'.split(' '))
}

const size = 32 * megabyte

test.each([
  ['random', 'plain'],
  ['plain', 'random'],
] as const)(
  '%s/%s: relayed at once, direct as soon as the birthday punch succeeds, the transfer goes on',
  async (left, right) => {
    const [a, b] = await open(left, right)
    await linked(a, b)
    await slowedUntil(a, () => {
      a.send(b.key, size)
      return Promise.all([linkedBy('udp', a, b), linkedBy('udp', b, a)])
    })
    expect(await b.next('received', () => true)).toMatchObject({ bytes: size, isWhole: true })
  },
  timeoutMs,
)

test(
  '200 tunnels at once, each with its own megabyte',
  async () => {
    const [a, b] = await open('plain', 'plain')
    await linked(a, b)
    for (let count = 0; count < 200; count++) a.sendByTunnel(b.key, megabyte)
    const received = new Set<{ bytes: number; isWhole: boolean }>()
    await b.next('received', (one) => received.add(one).size === 200, 800_000)
    for (const one of received) expect(one).toMatchObject({ bytes: megabyte, isWhole: true })
  },
  timeoutMs,
)

test(
  'a tunnel through a relayed link, which becomes a direct one midway',
  async () => {
    const [a, b] = await open('random', 'plain')
    const { way } = await linked(a, b)
    expect(way).toBe('relayed')
    await slowedUntil(a, () => {
      a.sendByTunnel(b.key, size)
      return linkedBy('udp', a, b)
    })
    const received = await b.next('received', () => true)
    expect(received).toMatchObject({ bytes: size, isWhole: true })
    expect(received.wayChanges).toBeGreaterThan(0)
  },
  timeoutMs,
)

test(
  'random/random with a public member and no other rendezvous: it relays',
  async () => {
    links = await LinkCase.open()
    const { peer: member, addresses } = await links.member([])
    const bootstrap = addresses.udp
    const a = await links.peer((await links.lab.site('a', 11, 'random')).host, { bootstrap })
    const b = await links.peer((await links.lab.site('b', 12, 'random')).host, { bootstrap })
    introduce([
      [a, nowhere],
      [b, nowhere],
      [member, addresses],
    ])
    await linkedBy('udp', a, member)
    const first = await linked(a, b)
    await transfer(a, b, 16 * megabyte)
    expect(first.way).toBe('relayed')
  },
  timeoutMs,
)

test(
  'UDP blocked on both sides: by WebSocket to a member, and through it to each other',
  async () => {
    links = await LinkCase.open()
    const [a, b] = await links.blockedSites([true, true])
    const first = await linked(a, b)
    await transfer(a, b, 16 * megabyte)
    expect(first.way).toBe('relayed')
  },
  timeoutMs,
)

test(
  'a node gets another address while it sends, and while it receives',
  async () => {
    links = await LinkCase.open()
    const bootstrap = [await links.rendezvous()]
    const { host } = await links.lab.site('a', 11, 'plain')
    const a = await links.peer(host, { bootstrap })
    const b = await links.peer((await links.lab.site('b', 12, 'plain')).host, { bootstrap })
    introduce([
      [a, nowhere],
      [b, nowhere],
    ])
    await linked(a, b)
    for (const [from, to, before, after] of [
      [a, b, 2, 3],
      [b, a, 3, 4],
    ] as const) {
      await slowedUntil(from, async () => {
        from.send(to.key, size)
        await to.next('progress', () => true)
        await links.lab.moveHost(host, 11, before, after)
      })
      const received = await to.next('received', () => true)
      expect(received).toMatchObject({ bytes: size, isWhole: true })
      expect(received.wayChanges).toBeGreaterThan(0)
    }
  },
  timeoutMs,
)
