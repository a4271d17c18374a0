import { expect, test } from 'bun:test'
import { Ledger } from './ledger.ts'

function ledgerWith(...writes: [writer: string, sentMs: number, acknowledgedMs: number][]) {
  const ledger = new Ledger('db', 'shop/db', 'kubectl')
  for (const [writer, sentMs, acknowledgedMs] of writes)
    ledger.record(`ok,w${sentMs},${writer},s1`, sentMs, acknowledgedMs)
  return ledger
}

test('a write is missing if it was acknowledged before a read that lacks it', () => {
  const ledger = ledgerWith(['a', 1, 2], ['a', 3, 4], ['a', 5, 9])
  expect(ledger.record('503 Service Unavailable', 1, 2)).toBe(false)
  ledger.read = { ids: new Set(['w1']), atMs: 6 }
  expect(ledger.missing.map(({ id }) => id)).toEqual(['w3'])
})

test.each([
  [[], false, Number.POSITIVE_INFINITY],
  [['s2'], false, Number.POSITIVE_INFINITY],
  [[], true, 85_000],
  [['s1'], false, 85_000],
  [['s1', 's2'], false, 1000],
])('with the disks %j lost and failover %p, writes are kept until %d', (lost, hasFailedOver, keptMs) => {
  const ledger = Object.assign(ledgerWith(), {
    backedUpMs: 1000,
    copiedMs: 100_000,
    held: { primary: 's1', copies: ['s2'], atMs: 50_000 },
  })
  expect(ledger.keptUntilMs({ lostDisks: new Set(lost), isRewound: false, hasFailedOver })).toBe(keptMs)
})

test.each([
  [[], false, Number.POSITIVE_INFINITY],
  [['s1'], false, Number.POSITIVE_INFINITY],
  [['s1'], true, 50_000],
  [['s1', 's2'], false, 1000],
])('a mirror with the disks %j lost (outdated: %p) keeps writes until %d', (lost, isMirrorOutdated, keptMs) => {
  const ledger = Object.assign(ledgerWith(), { backedUpMs: 1000, read: { ids: new Set<string>(), atMs: 50_000 } })
  ledger.settle('s1', ['s2'], 's2')
  const losses = { lostDisks: new Set(lost), isRewound: false, hasFailedOver: true, isMirrorOutdated }
  expect(ledger.keptUntilMs(losses)).toBe(keptMs)
})

test('a protected volume may lose no write in a failover, also before it has its mirror', () => {
  const ledger = new Ledger('db', 'shop/db', 'kubectl', true)
  ledger.held = { primary: 's1', copies: ['s2'], atMs: 50_000 }
  const losses = { lostDisks: new Set<string>(), isRewound: false, hasFailedOver: true }
  expect(ledger.keptUntilMs(losses)).toBe(Number.POSITIVE_INFINITY)
})

test('a late response is no second writer, but a later request is', () => {
  expect(ledgerWith(['a', 1, 2], ['b', 4, 5], ['a', 3, 8]).overlap).toBeUndefined()
  expect(ledgerWith(['a', 1, 2], ['b', 4, 5], ['a', 6, 8]).overlap?.id).toBe('w6')
})
