import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { HolderReport } from './holder-report.ts'
import { confirmPrimary, promote } from './promote.ts'
import { alone, copied, inSync, mirrored, newest, outdated, report } from './test/samples.ts'

const waived = { mirror: { state: 'disconnected', hasWaived: true } } as const
const flushed = (to: string): VolumeState => ({ ...copied, handover: { to, flushed: true } })

test.each<[string, VolumeState, Partial<HolderReport>]>([
  ['deleted', { ...copied, trashedAt: 'now' }, {}],
  ['deleted', { ...copied, purged: true }, {}],
  ['the primary already', copied, { node: 'a1' }],
  ['holds no copy', alone, {}],
  ['later epoch', copied, { epoch: 2 }],
  ['no complete copy', copied, { newest: undefined }],
  ['since-copy', { ...alone, retiring: ['a2'] }, { mirror: { state: 'resyncing' } }],
  ['since-copy', { ...copied, handover: { to: 'a2' } }, {}],
  ['since-copy', flushed('a3'), {}],
  ['since-copy', flushed('a2'), { isUnchecked: true }],
  ['nothing', flushed('a2'), {}],
  ['nothing', mirrored, inSync],
  ['no third vote', mirrored, waived],
  ['nothing', { ...mirrored, handover: { to: 'a2', flushed: true } }, waived],
  ['use --force', outdated, inSync],
  ['use --force', mirrored, {}],
  ['use --force', mirrored, { ...inSync, isUnchecked: true }],
  ['use --force', mirrored, { mirror: { state: 'disconnected', isBehind: true } }],
])('the loss or refusal of promotion %#: %s', (expected, state, more) => {
  const result = promote(state, state.mirror ? 'mirrored' : 'copied', { ...report, newest, ...more })
  expect('loss' in result ? result.loss.kind : result.refusal).toContain(expected)
})

test('a promotion raises the epoch, and confirms it only if writes may be lost', () => {
  expect(promote(copied, 'copied', { ...report, newest })).toStrictEqual({
    state: { ...copied, epoch: 2, confirmedEpoch: 2, primary: 'a2', copies: ['a1'], promotion: { from: 'a1' } },
    loss: { kind: 'since-copy', takenAtMs: 1000 },
  })
  expect(promote(mirrored, 'mirrored', inSync)).not.toHaveProperty('state.confirmedEpoch')
  const floored = { ...copied, epochFloor: 5000 }
  expect(promote(floored, 'copied', { ...report, newest, lagSeconds: 7 })).toMatchObject({
    state: { epoch: 5000 },
    loss: { lagSeconds: 7 },
  })
  expect(confirmPrimary(floored)).toMatchObject({ epoch: 5000, confirmedEpoch: 5000 })
})
