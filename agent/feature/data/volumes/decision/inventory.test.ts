import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { HolderReport } from './holder-report.ts'
import { type Evidence, inventoryOf } from './inventory.ts'
import { alone, copied, inSync, mirrored, newest, report } from './test/samples.ts'

const list = (evidence: Partial<Evidence>) =>
  inventoryOf({ volume: 'v', reports: [], isAwaited: () => false, ...evidence })
const primary = { node: 'a1', primaryEpoch: 1 }

test.each<[Partial<HolderReport>, string, VolumeState | undefined]>([
  [{ volume: 'other' }, '', copied],
  [{ volume: 'v.1' }, 'present orphan', copied],
  [{ volume: 'v.1' }, 'present orphan', undefined],
  [{}, 'present image', undefined],
  [{}, 'present orphan', alone],
  [{ newest }, 'present copy', { ...alone, retiring: ['a2'] }],
  [{ newest }, '', { ...copied, populated: false }],
  [{ newest, isDamaged: true }, 'damaged copy', copied],
  [{ newest, primaryEpoch: 1 }, 'unread copy', copied],
  [{ newest, role: 'orphan' }, 'unread copy', copied],
  [{ role: 'orphan', capacityBytes: 0 }, '', copied],
  [{}, 'unread copy', copied],
  [{ usedBytes: 1, error: 'I/O' }, 'unread copy', copied],
  [{ usedBytes: 1, diverged: [{ snapshot: 's', keptAtMs: 0 }] }, 'present diverged', copied],
  [primary, 'present current image', copied],
  [{ ...primary, primaryEpoch: 0 }, 'present image', copied],
  [{ ...primary, isUnchecked: true }, 'present image', copied],
  [{ ...primary, isWaiting: true }, 'present image', copied],
  [{ ...primary, missing: true }, 'damaged image', copied],
  [{ node: 'a1', missing: true }, '', copied],
  [inSync, 'present current mirror', mirrored],
  [{ mirror: { state: 'resyncing' } }, '', mirrored],
  [{}, 'unread mirror', mirrored],
])('the report %j shows: %s', (more, expected, state) => {
  const places = list({ state, reports: [{ ...report, ...more }] })
  expect(places.map(({ kind, state, isCurrent }) => `${state} ${isCurrent ? 'current ' : ''}${kind}`).join()).toBe(
    expected,
  )
})

test("an image has its head's version, and a copy its newest", () => {
  const head = { epoch: 1, sequence: 2 }
  const reports = [
    { ...report, ...primary, head },
    { ...report, newest, lagSeconds: 5 },
  ]
  expect(list({ state: copied, reports })).toMatchObject([{ version: head }, { version: newest, lossSeconds: 5 }])
})

const trash = ['v', 'v-local', 'other'].map((volume) => ({ id: volume, volume, node: volume }))
const folder = (name: string, state: string) => ({ name, state, node: 'a1' })

test.each<[Partial<Evidence>, string]>([
  [{ isAwaited: () => true }, ''],
  [{ isAwaited: () => true, folderNode: 'a1' }, 'folder a1'],
  [{ isAwaited: (node) => node !== 'a1', state: mirrored, possibleHolders: ['b1'] }, 'mirror a2,copy b1'],
  [{ folders: [folder('v', 'used'), folder('v', 'missing'), folder('other', 'used')] }, 'folder a1'],
  [{ trash }, 'trash v,trash v-local'],
  [{ trash, state: copied }, 'trash v'],
  [{ backup: { name: 'daily' } }, 'backup daily'],
  [{ volume: 'v.1', reports: [{ ...report, volume: 'v.1' }] }, 'image a2'],
])('other evidence, case %#', (evidence, expected) => {
  expect(
    list(evidence)
      .map(({ kind, node, name }) => `${kind} ${node ?? name}`)
      .join(),
  ).toBe(expected)
})
