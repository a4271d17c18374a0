import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { failOver, promoteSet } from './failover.ts'
import { beginHandover, cancelHandover, completeHandover, markFlushed } from './handover.ts'
import type { HolderReport } from './holder-report.ts'
import { place } from './placement.ts'
import { possibleHolders } from './possible-holders.ts'
import { confirmPrimary, promote, refilledState } from './promote.ts'
import { alone, copied, mirrored, nodesOf, report, specOf } from './test/samples.ts'

test.each([
  ['a1 b1 a2', 1, 'a2'],
  ['a1 b1', 1, ''],
  ['a1 b1 c1', 2, 'b1'],
  ['a1 a2 a3 b1 b2 c1', 3, 'a2 b1 c1'],
  ['a1 a2 a3', 2, 'a2 a3'],
])('of %s, %d copies go to "%s" and stay there', (names, count, expected) => {
  const placed = place(alone, specOf(count), nodesOf(names))
  expect(placed.copies.join(' ')).toBe(expected)
  expect(place(placed, specOf(count), nodesOf(names))).toEqual(placed)
})

const hourMs = 3_600_000

test('a copy is replaced after an hour, or ten minutes after a death, if the primary is ready and another node has room', () => {
  const after = (forMs: number, more = {}) =>
    place(copied, specOf(1), nodesOf('a1 a2 a3', { a2: { health: 'away', forMs }, ...more }))
  expect(after(hourMs - 1)).toEqual(copied)
  expect(after(hourMs)).toMatchObject({ copies: ['a3'], retiring: ['a2'] })
  expect(after(0, { a2: { health: 'dead', forMs: 599_999 } })).toEqual(copied)
  expect(after(0, { a2: { health: 'dead', forMs: 600_000 } }).copies).toEqual(['a3'])
  expect(after(hourMs, { a3: { freeBytes: 1e9 } })).toEqual(copied)
  expect(after(hourMs, { a1: { health: 'dead' } })).toEqual(copied)
  expect(place(after(hourMs), specOf(1), nodesOf('a1 a2'))).toEqual(copied)
})

test.each([
  ['x x y', 'a3'],
  ['x y z', 'a2'],
  ['x x x', 'a2'],
  ['x x -', 'a2'],
  ['x - y', 'a2'],
])('in the zones %s, the replica on a2 goes to %s', (zones, expected) => {
  const labels = zones.split(' ').map((zone, at) => [`a${at + 1}`, { zone: zone === '-' ? undefined : zone }])
  const nodes = nodesOf('a1 a2 a3', Object.fromEntries(labels))
  expect(place(copied, specOf(1), nodes).copies).toEqual([expected])
  expect(place(mirrored, specOf(0, 'mirrored'), nodes).mirror?.peer).toBe(expected)
})

test('a mirror needs the same network and support, and the copies of one pod stay together', () => {
  const nodes = nodesOf('a1 b1 a2 a3 a4', { a1: { network: 'x' }, a2: { network: 'y' }, a3: { modes: ['copied'] } })
  expect(place(alone, specOf(1, 'mirrored'), nodes)).toMatchObject({
    mirror: { peer: 'a4', state: 'outdated' },
    copies: ['b1'],
  })
  expect(place(copied, specOf(1), nodes, { together: ['a4'] }).copies).toEqual(['a4'])
})

test('a late flush does not complete a later handover', () => {
  const again = beginHandover(cancelHandover(beginHandover(copied, 'copied', 'a2')!)!, 'copied', 'a2')!
  expect(markFlushed(again, { epoch: 1, to: 'a2' })).toBeUndefined()
  expect(completeHandover(again)).toBeUndefined()
  expect(completeHandover(markFlushed(again, { epoch: 2, to: 'a2' })!)).toMatchObject({
    epoch: 3,
    primary: 'a2',
    copies: ['a1'],
  })
})

test('an outdated mirror needs force, and no force promotes incomplete data', () => {
  const state: VolumeState = { ...alone, mirror: { peer: 'a2', state: 'outdated', fencings: 1 } }
  expect(promote(state, 'mirrored', { ...report, mirror: { state: 'disconnected' } })).toHaveProperty('refusal')
  expect(promote(state, 'mirrored', { ...report, mirror: { state: 'disconnected' } }, true)).toHaveProperty(
    'state.promotion.forced',
    true,
  )
  expect(promote(state, 'mirrored', { ...report, mirror: { state: 'resyncing' } }, true)).toHaveProperty('refusal')
  expect(promote(copied, 'copied', report, true)).toHaveProperty('refusal')
})

test('a copy that was away when the primary died is judged by its age', () => {
  const reports = [{ ...report, lagSeconds: 60, newest: { epoch: 1, sequence: 1, takenAtMs: 0 } }]
  const readyFor = (forMs: number) =>
    failOver(
      [{ spec: specOf(1), status: copied, reports }],
      nodesOf('a1 a2', { a1: { health: 'dead', forMs: 60_000 }, a2: { forMs } }),
      1e7,
    )
  expect(readyFor(1e7)).toHaveProperty('to', 'a2')
  expect(readyFor(10_000)).toHaveProperty('refusal')
})

test('the former primary of a mirror stays its peer until the promotion is accepted', () => {
  const mirror = { peer: 'a2', state: 'outdated', fencings: 1 } as const
  const nodes = nodesOf('a1 a2 a3', { a2: { health: 'dead' } })
  const peerIf = (accepted: boolean) =>
    place({ ...alone, mirror, promotion: { from: 'a2', accepted } }, specOf(0, 'mirrored'), nodes).mirror?.peer
  expect([peerIf(false), peerIf(true)]).toEqual(['a2', 'a3'])
})

test('after a cut, the delay and the age of a copy count from the verdict', () => {
  const nowMs = 1e7
  const decide = (deadForMs: number, takenAtMs: number) =>
    failOver(
      [
        {
          spec: specOf(1),
          status: copied,
          reports: [{ ...report, lagSeconds: 60, newest: { epoch: 1, sequence: 1, takenAtMs } }],
        },
      ],
      nodesOf('a1 a2', { a1: { health: 'dead', forMs: 3_600_000, deadForMs }, a2: { forMs: 60_000 } }),
      nowMs,
    )
  expect(decide(10_000, nowMs - 100_000)).toBeUndefined()
  expect(decide(50_000, nowMs - 100_000)).toHaveProperty('to', 'a2')
  expect(decide(50_000, nowMs - 3_500_000)).toEqual({ refusal: expect.stringContaining('3450 s') })
  expect(decide(50_000, nowMs + 1e9)).toEqual({ refusal: expect.stringContaining('an unknown period') })
})

test('a recent version does not satisfy maxLoss if another primary may have written since', () => {
  const newest = { epoch: 2, sequence: 1, takenAtMs: 0 }
  const decide = (more: Partial<HolderReport>) =>
    failOver(
      [{ spec: specOf(1), status: { ...copied, epoch: 2 }, reports: [{ ...report, newest, ...more }] }],
      nodesOf('a1 a2', { a1: { health: 'dead', forMs: 3_600_000 } }),
      3_610_000,
    )
  expect(decide({})).toHaveProperty('to', 'a2')
  expect(decide({ newest: { ...newest, epoch: 1 } })).toHaveProperty('refusal')
  expect(decide({ newest: { ...newest, isDiverged: true } })).toHaveProperty('refusal')
  expect(decide({ isUnchecked: true })).toHaveProperty('refusal')
})

test('a failover prefers an intact copy, and orders copies by ancestry', () => {
  const copy = (node: string, writer: string, lineage: Record<string, number>, takenAtMs: number, more = {}) => ({
    ...report,
    node,
    lagSeconds: 60,
    newest: { epoch: 1, sequence: lineage[writer]!, writer, lineage, takenAtMs },
    ...more,
  })
  const decide = (...reports: HolderReport[]) =>
    failOver(
      [{ spec: specOf(2), status: { ...alone, copies: ['a2', 'a3'] }, reports }],
      nodesOf('a1 a2 a3', { a1: { health: 'dead', forMs: 60_000 } }),
      1e7,
    )
  const older = copy('a2', 'x', { x: 1 }, 9e9)
  expect(decide(older, copy('a3', 'y', { x: 1, y: 2 }, 0))).toHaveProperty('to', 'a3')
  expect(decide({ ...older, isVerifying: true })).toHaveProperty('to', 'a2')
  const damaged = copy('a3', 'y', { x: 1, y: 2 }, 0, { isDamaged: true })
  expect(decide(older, damaged)).toHaveProperty('to', 'a2')
  expect(decide(damaged)).toEqual({ refusal: 'the copy on a3 is damaged' })
})

test('a restored cluster decides above the epochs that it has forgotten, unless a responding holder knows one', () => {
  const copy = { ...report, isUnchecked: true, newest: { epoch: 1, sequence: 1, takenAtMs: 0 } }
  const { state: promoted } = promote(copied, 'copied', copy) as { state: VolumeState }
  for (const { epoch } of [promoted, confirmPrimary(copied), refilledState('a1', 1)])
    expect(epoch).toBeGreaterThan(1000)
  const set = [
    { spec: specOf(2), status: { ...alone, copies: ['a2', 'a3'] }, reports: [copy, { ...copy, node: 'a3', epoch: 5 }] },
  ]
  expect(promoteSet(set, nodesOf('a1 a2 a3'))).toEqual({ refusal: expect.stringContaining('a3 has a later epoch') })
})

test('a repeated promotion names the primary, which shows that the first one has succeeded', () => {
  const set = [{ spec: specOf(1), status: alone, reports: [] }]
  expect(promoteSet(set, nodesOf('a1 a2'))).toEqual({ refusal: expect.stringContaining('its primary is a1') })
})

test('a former full peer may hold any volume while it is awaited, and for a day after its return', () => {
  const [away, back, joined] = ['away', 'back', 'joined'].map((name) => ({ name, role: 'peer', joinedMs: 3600_000 }))
  const edge = { name: 'till', role: 'edge' }
  const at = (hours: number, ...awaited: unknown[]) =>
    possibleHolders(
      { awaited, members: [back, joined], former: [{ member: away }, { member: back }] } as never,
      hours * 3600_000,
    )
  expect([at(99, away, edge), at(24, edge), at(25)]).toEqual([['away'], ['back'], []])
})
