import { expect, test } from 'bun:test'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import type { MemberLog } from '../log/member-log.ts'
import { Router } from '../route/router.ts'
import type { Tunnels } from '../tunnel/tunnels.ts'
import { FeedTunnels } from './feed-tunnel.ts'

/** A learner whose planned parents are `p` and `q`, after it has lost its route for this long. */
function afterOutage(outageMs: number) {
  let nowMs = 0
  const clock = { monotonicMs: () => nowMs, nowMs: () => nowMs }
  const links = new MemoryLinkNetwork().join('self')
  const router = new Router({ links, log: 'log', tickMs: 100 })
  const { table } = router
  table.position = { voters: ['A', 'B'], leader: 'A', term: 1, uplinks: ['p', 'q'] }
  /** The peers that were asked for a feed. */
  const asked: string[] = []
  const open = async (peer: string) => {
    asked.push(peer)
    return { on() {} }
  }
  const tunnels = { accept() {}, open } as unknown as Tunnels
  const reopen = () => void feeds.open(0, []).catch(() => {})
  const log = { feed: { move: reopen } } as MemberLog
  const feeds = new FeedTunnels({ cluster: 'k', generation: 1, links, tunnels, clock, tickMs: 100 }, router, () => log)
  const pass = (ms: number) => {
    nowMs += ms
    feeds.check()
  }
  const offers = (path: string[], { mayChangeParent = true } = {}) => {
    table.setLink(path.at(-1)!, true)
    table.heard(path.at(-1)!, { offer: { path, term: 1, rttMs: 0, voters: ['A', 'B'], unreachable: [] }, below: [] })
    if (mayChangeParent) table.chooseParent()
    pass(0)
  }
  offers(['A', 'p'])
  table.remove('p')
  pass(0)
  pass(outageMs)
  expect(asked.splice(0)).toEqual(['p'])
  return { asked, offers, pass, reopen }
}

test.each([true, false])(
  'after an outage, a learner catches up from a planned parent although the voters offer first (may change parent: %p)',
  (mayChangeParent) => {
    const { asked, offers, pass, reopen } = afterOutage(90_000)
    offers(['A'])
    offers(['B'])
    reopen()
    pass(1000)
    offers(['B', 'q'], { mayChangeParent })
    pass(10_000)
    expect(asked).toEqual(['q'])
  },
)

test('a learner catches up from a voter if no planned parent returns within 2 s', () => {
  const { asked, offers, pass } = afterOutage(90_000)
  offers(['B'])
  pass(2000)
  expect(asked).toEqual(['B'])
})

test('a learner that lost its route only briefly, as in a failover, does not wait', () => {
  const { asked, offers } = afterOutage(1000)
  offers(['B'])
  expect(asked).toEqual(['B'])
})
