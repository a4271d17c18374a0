import { expect, test } from 'bun:test'
import { readPeer } from '../model/peer.ts'
import { SessionHistory } from './session-history.ts'

const peer = { ...readPeer({ spec: { myASN: 1, peerASN: 2, peerAddress: '192.168.1.1' } }), name: 'router', nodes: [] }
const counts = { announced: 0, imported: 0 }
const minuteMs = 60_000

test('two flaps within an hour count as flapping, and a new configuration is no flap', () => {
  const history = new SessionHistory(0)
  const bounce = (minute: number, ...lines: string[]) => {
    for (const line of [...lines, ...['stop', 'down', 'start', 'up'].map((state) => `p: State changed to ${state}`)])
      history.logged(line, minute * minuteMs)
  }
  const isFlappingAt = (minute: number) =>
    history.describe(peer, { ...counts, state: 'Established' }, minute * minuteMs).isFlapping
  history.adopt(0)
  bounce(1)
  bounce(62)
  bounce(63, 'Restarting protocol p')
  expect(isFlappingAt(63)).toBeUndefined()
  bounce(70)
  expect([isFlappingAt(70), isFlappingAt(123), history.flaps]).toEqual([true, undefined, 3])
})

test('the explanation stays the same while the router alternates between errors', () => {
  const history = new SessionHistory(0)
  expect(history.describe(peer, counts, 1).state).toBe('connecting')
  history.logged('p: Error: Bad peer AS: 7', 1)
  for (const cause of ['BGP Error: Bad peer AS', 'Socket: Connection reset by peer', undefined])
    expect(history.describe(peer, { ...counts, cause }, 2).problem).toBe(
      '192.168.1.1 has the AS number 7, not 2: correct peerASN',
    )
})

test('a router that closes connections after a lost session is not said to lack the neighbour', () => {
  const history = new SessionHistory(0)
  const problemAt = (minute: number) =>
    history.describe(peer, { ...counts, cause: 'Socket: Connection closed' }, minute * minuteMs).problem
  history.adopt(0)
  history.lost(minuteMs)
  expect(problemAt(2)).toContain('after an error: wait')
  expect(problemAt(7)).toContain('configure the node as a neighbour')
})
