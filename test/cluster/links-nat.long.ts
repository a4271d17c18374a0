import { afterEach, expect, test } from 'bun:test'
import { introduce, LinkCase, linked, linkedBy, nowhere, transfer } from '../lab/link-case.ts'
import type { RemotePeer } from '../lab/remote-peer.ts'

// The placements of two nodes that links-nat.test.ts does not cover.
let links: LinkCase
afterEach(async () => {
  await links.close()
})

const megabyte = 1024 * 1024
const timeoutMs = 900_000

/** Slows a peer's uploads, so that its transfer is still running when `event` has happened. */
async function slowedUntil({ host }: RemotePeer, event: () => Promise<unknown>): Promise<void> {
  await host.output('tc qdisc add dev eth0 root tbf rate 2mbit burst 256k latency 50ms'.split(' '))
  await event()
  await host.output('tc qdisc del dev eth0 root'.split(' '))
}

const size = 32 * megabyte

test.each([
  ['random', 'plain', 'send'],
  ['plain', 'random', 'sendByTunnel'],
] as const)(
  '%s/%s: relayed at once, direct as soon as the birthday punch succeeds, and the transfer by %s continues',
  async (left, right, send) => {
    links = await LinkCase.open()
    const bootstrap = [await links.rendezvous()]
    const a = await links.peer((await links.lab.site('a', 11, left)).host, { bootstrap })
    const b = await links.peer((await links.lab.site('b', 12, right)).host, { bootstrap })
    // Otherwise the punch may be faster than the relay.
    const rule = 'type filter hook input priority 0; ip saddr { 51.10.0.11, 51.10.0.12 } drop'
    for (const { host } of [a, b]) await host.output(['nft', `table ip late { chain input { ${rule}; }; }`])
    introduce([
      [a, nowhere],
      [b, nowhere],
    ])
    expect((await linked(a, b)).way).toBe('relayed')
    await slowedUntil(a, async () => {
      a[send](b.key, size)
      for (const { host } of [a, b]) await host.output(['nft', 'delete table ip late'])
      await Promise.all([linkedBy('udp', a, b), linkedBy('udp', b, a)])
    })
    const received = await b.next('received', () => true)
    expect(received).toMatchObject({ bytes: size, isWhole: true })
    expect(received.wayChanges).toBeGreaterThan(0)
  },
  timeoutMs,
)

test(
  '200 tunnels at once, each with its own 256 kB',
  async () => {
    links = await LinkCase.open()
    const [a, b] = await links.sites('plain', 'plain')
    await linked(a, b)
    for (let count = 0; count < 200; count++) a.sendByTunnel(b.key, megabyte / 4)
    const received = new Set<{ bytes: number; isWhole: boolean }>()
    await b.next('received', (one) => received.add(one).size === 200, 800_000)
    for (const one of received) expect(one).toMatchObject({ bytes: megabyte / 4, isWhole: true })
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
        await Bun.sleep(2000)
        await links.lab.moveHost(host, 11, before, after)
      })
      const received = await to.next('received', () => true)
      expect(received).toMatchObject({ bytes: size, isWhole: true })
      expect(received.wayChanges).toBeGreaterThan(0)
    }
  },
  timeoutMs,
)
