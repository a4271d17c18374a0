import { expect, test } from 'bun:test'
import { seededRandom } from '../../test/random/random.ts'
import { maxRecentIds, type Outcome, RecentIds } from './recent-ids.ts'
import { StoreError } from './store.ts'

test('knows the outcome of exactly the newest ids, of whatever origins', () => {
  const random = seededRandom(1)
  const recent = new RecentIds()
  const added: { id: { origin: string; counter: number }; outcome: Outcome }[] = []
  const refused = new StoreError('StaleTerm', 'too late')
  for (let at = 0; at < 3 * maxRecentIds; at++) {
    // Origins that share their counters, one that is forgotten and comes again, and many that write once.
    const isRare = at % (maxRecentIds + 1) === 0 || at % maxRecentIds === 0
    const origin = isRare ? 'rare' : random() < 0.1 ? `once ${at}` : `node ${at % 3}`
    const id = { origin, counter: 2 ** 40 + (isRare ? at : Math.floor(at / 3)) }
    const outcome = random() < 0.2 ? { refused } : { committed: { revision: at, timeMs: 1.8e12 + at } }
    expect(recent.get(id)).toBeUndefined()
    recent.add(id, outcome)
    added.push({ id, outcome })
  }
  const known = added.map(({ outcome }, at) => (at < added.length - maxRecentIds ? undefined : outcome))
  expect(added.map(({ id }) => recent.get(id))).toEqual(known)
})
