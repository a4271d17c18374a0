import { expect, test } from 'bun:test'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { rotated } from '../../../../../mesh/identity/test/rotated-keyring.ts'
import { GuardPaths } from '../grants/guard-paths.ts'
import { Exchange } from './exchange.ts'

function guard(self: string, other: string, keys = ['01']) {
  const wire = { sent: [] as Buffer[], nowMs: 0, receive(_datagram: Buffer): void {} }
  const exchange = new Exchange(
    { self, others: { [other]: { address: other, keys } } },
    (receive) => {
      wire.receive = (datagram) => receive(datagram, other)
      return { send: (datagram) => void wire.sent.push(datagram), close() {} }
    },
    () => wire.nowMs,
  )
  const challengeAt = (nowMs: number): Buffer => {
    wire.nowMs = nowMs
    exchange.challenge()
    return wire.sent.pop()!
  }
  return Object.assign(wire, { challengeAt, contacts: exchange.contacts })
}

test('a grant counts from its challenge, also out of order and during a rotation of keys', () => {
  const [a, b] = [guard('a', 'b'), guard('b', 'a', ['02', '01'])]
  b.nowMs = 77
  for (const atMs of [500, 1000]) b.receive(a.challengeAt(atMs))
  a.challengeAt(1500)
  for (const grant of b.sent.toReversed()) a.receive(grant)
  expect([a.contacts.answeredMs, b.contacts.grantedMs, a.sent]).toEqual([{ b: 1000 }, { a: 77 }, []])
})

test("damaged, foreign and echoed datagrams, and an earlier guard's grants, have no effect", () => {
  const [a, b] = [guard('a', 'b'), guard('b', 'a')]
  b.receive(guard('a', 'b').challengeAt(500))
  const valid = b.challengeAt(0)
  const damaged = [...valid].flatMap((byte, at) => [
    valid.subarray(0, at),
    Buffer.from(valid).fill(byte ^ 3, at, at + 1),
  ])
  const others = [a, guard('c', 'a'), guard('b', 'a', ['02'])].map((one) => one.challengeAt(500))
  for (const datagram of [...damaged, ...others, ...b.sent]) a.receive(datagram)
  expect([a.contacts, a.sent]).toEqual([{ sinceMs: 0, grantedMs: {}, answeredMs: {} }, []])
})

test('a guard whose agent is down keeps getting grants after its keys are retired, until that agent returns', async () => {
  const liveKeyring = { current: await createKeyring('home', Date.now()) }
  const [neighbour, files] = [{ name: 'a', state: 'linked' }, { order: {} }]
  const node = {
    assignment: { nodeName: 'b' },
    liveKeyring,
    neighbours: { status: [neighbour] },
  }
  const paths = new GuardPaths(node as never, files as never)
  const nextKeys = (): string[] => {
    const peers = paths.peersOf({ a: 'a' })!
    files.order = { peers }
    return peers.others.a!.keys
  }
  const challenge = guard('a', 'b', nextKeys()).challengeAt(0)
  liveKeyring.current = await rotated(liveKeyring.current)
  const grants = ['probing', 'linked'].map((state) => {
    neighbour.state = state
    const b = guard('b', 'a', nextKeys())
    b.receive(challenge)
    return b.sent.length
  })
  expect(grants).toEqual([1, 0])
})
