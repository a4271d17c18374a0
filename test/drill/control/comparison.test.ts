import { expect, test } from 'bun:test'
import type { Write } from '../applications/ledger.ts'
import { extraLosses, longestExtraOutage, type SiteHistory } from './comparison.ts'
import type { Fault } from './faults.ts'

/** One write a second. */
const writes = (node: string, first: number, last: number): Write[] =>
  Array.from({ length: last - first + 1 }, (_, at) => 1000 * (first + at)).map((ms) => ({
    id: `w${ms}`,
    writer: node,
    node,
    sentMs: ms,
    acknowledgedMs: ms,
  }))

const down = (start: number, end: number, kind: Fault['kind'] = 'failure'): Fault[] => [
  { kind, startMs: 1000 * start, endMs: 1000 * end },
]

interface Faults extends Partial<Omit<SiteHistory, 'servers'>> {
  a?: Fault[]
  b?: Fault[]
}

/** Each control works for 400 s, except while its server is down. */
function site({ a = [], b = [], ...others }: Faults): SiteHistory {
  const servers = Object.entries({ a, b }).map(([name, faults]) => {
    const served = writes(name, 0, 400).filter(({ sentMs }) =>
      faults.every(({ kind, startMs, endMs }) => kind === 'agent' || sentMs <= startMs || endMs <= sentMs),
    )
    return { name, faults, writes: served, kept: new Set(served.map(({ id }) => id)) }
  })
  return { servers, arbiterFaults: [], hasRouterVote: false, ...others }
}

test('a protected volume may lose only what the control has lost too', () => {
  const history = site({ a: down(100, 200) })
  history.servers[0]!.kept = new Set(['w91000'])
  expect(extraLosses(writes('a', 91, 100), history)).toEqual(writes('a', 91, 91))
})

test.each<[string, number, Faults]>([
  ['nothing has failed', 200, {}],
  ['the primary is off', 0, { a: down(100, 300) }],
  ['the primary returns early', 150, { a: down(100, 150) }],
  ["the primary's agent hangs", 200, { a: down(100, 300, 'agent') }],
  ['the standby is off', 200, { b: down(100, 300) }],
  ['the arbiter is off', 200, { arbiterFaults: down(100, 300) }],
  [
    'the standby and the arbiter fail, and the arbiter returns',
    80,
    { b: down(100, 300), arbiterFaults: down(100, 220) },
  ],
  ["the standby and the primary's agent fail", 80, { b: down(100, 300), a: down(100, 220, 'agent') }],
  ['both lose power, and the primary boots', 150, { a: down(100, 150), b: down(101, 300) }],
  ["they do so with the router's vote", 0, { a: down(100, 150), b: down(100, 300), hasRouterVote: true }],
  ['the standby dies with the only vote', 20, { a: down(100, 150), b: down(120, 280) }],
  ['the standby dies long after the primary has returned', 200, { a: down(10, 30), b: down(100, 300) }],
])('if %s, %d s of a pause of 200 s count', (_, seconds, faults) => {
  const outage = longestExtraOutage([...writes('a', 99, 100), ...writes('a', 300, 400)], site(faults))
  // Even steady writes are a second apart.
  expect(outage?.ms).toBe(1000 * Math.max(1, seconds))
})

test("after a failover, the new primary's control counts, also in an outage that never ends", () => {
  const history = [...writes('a', 0, 100), ...writes('b', 130, 310)]
  expect(longestExtraOutage(history, site({ a: down(100, 400) }))).toEqual({ after: history.at(-1)!, ms: 90_000 })
})
