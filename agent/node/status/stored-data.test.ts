import { expect, test } from 'bun:test'
import { damageWarnings } from './stored-data.ts'

test('damage is reported until it is repaired, and the repair for a day', () => {
  const codes = (unrepaired: number, hours: number) =>
    damageWarnings({ found: 1, unrepaired, newest: { file: 'f', ageMs: hours * 3600_000 } }).map(({ code }) => code)
  expect([codes(1, 25), codes(0, 23), codes(0, 25)]).toEqual([['data-damaged'], ['data-repaired'], []])
  expect(damageWarnings({ found: 0, unrepaired: 0, newest: undefined })).toEqual([])
})

test('the remedy asks for disk space only if it is low', () => {
  const status = { found: 1, unrepaired: 1, newest: { file: 'f', ageMs: 0 } }
  const asksForSpace = (isLow: boolean) => damageWarnings(status, () => isLow)[0]!.remedy.includes('disk space')
  expect([true, false].map(asksForSpace)).toEqual([true, false])
})
