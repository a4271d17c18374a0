import { expect, test } from 'bun:test'
import { changedSchedule } from './settings.ts'

test('a change keeps the rest of the stored schedule, and can correct an invalid value', () => {
  expect(changedSchedule(undefined, { keep: '3' })).toEqual({ every: '1d', keep: '3' })
  expect(changedSchedule({ every: '6h', keep: 'x' }, { keep: '3' })).toEqual({ every: '6h', keep: '3' })
})

test('the error names the ConfigMap only if the problem is there', () => {
  const stored = { every: '6h', kep: '3' }
  expect(() => changedSchedule(stored, { keep: '0' })).toThrow(/^keep 0: expected a number/)
  expect(() => changedSchedule(stored, { keep: '3' })).toThrow(
    'the stored schedule is invalid (kep: expected only every and keep): correct it with kubectl edit configmap skein-snapshots -n kube-system',
  )
})
