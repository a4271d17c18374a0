import { expect, test } from 'bun:test'
import { type Findings, violations, type Write } from './ledger.ts'

test.each<[string, Partial<Write>, Partial<Findings>]>([
  ['', {}, { applied: ['a'], consumed: ['a'] }],
  ['', { target: 'contested' }, { held: ['a'] }],
  ['', { outcome: 'unknown' }, {}],
  ['lost', {}, {}],
  ['doubled', { outcome: 'unknown' }, { applied: ['a', 'a'], present: ['a'] }],
  ['doubled', { target: 'contested' }, { applied: ['a'], present: ['a'], held: ['a'] }],
  ['state and history differ', {}, { applied: ['a'] }],
  ['stored although refused', { outcome: 'refused' }, { applied: ['a'], present: ['a'] }],
  ['held without a conflict', {}, { held: ['a'] }],
])('the ledger reports "%s" for %j and %j', (problem, write, findings) => {
  const [line = ''] = violations([{ key: 'a', target: 'queue', outcome: 'acknowledged', isOnBranch: true, ...write }], {
    applied: [],
    held: [],
    present: [],
    consumed: [],
    ...findings,
  })
  expect(line.split(':')[0]).toBe(problem)
})
