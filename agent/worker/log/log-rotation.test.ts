import { expect, test } from 'bun:test'
import { defaultLimits } from '../node/flags.ts'
import { nextCheckMs, rotationMs } from './log-rotation.ts'
import { rotatedName } from './rotated-files.ts'
import { logsToTrim } from './trim.ts'

const { maxLogBytes } = defaultLimits

test('a log is looked at before it is full, but not more than once a second', () => {
  expect(nextCheckMs([])).toBe(10_000)
  expect(nextCheckMs([{ sizeBytes: 0, bytesPerMs: 1 }])).toBe(10_000)
  expect(nextCheckMs([{ sizeBytes: maxLogBytes - 5_000_000, bytesPerMs: 1000 }])).toBe(5000)
  expect(
    nextCheckMs([
      { sizeBytes: maxLogBytes - 5_000_000, bytesPerMs: 1000 },
      { sizeBytes: 0, bytesPerMs: 9999999 },
    ]),
  ).toBe(1000)
})

test('names sort by time', () => {
  expect(rotatedName('/logs/0.log', Date.parse('2026-01-02T03:04:05.678Z'))).toBe('/logs/0.log.20260102-030405')
})

test('after a clock was ahead, or within one second, the log rotated last still has the last name', () => {
  const nowMs = Date.parse('2026-01-02T03:04:05.678Z')
  expect(rotationMs(undefined, nowMs)).toBe(nowMs)
  expect(rotationMs('/logs/0.log.20251231-235959', nowMs)).toBe(nowMs)
  const names: string[] = ['/logs/0.log.20281231-235959']
  for (let at = 0; at < 3; at++) names.push(rotatedName('/logs/0.log', rotationMs(names.at(-1), nowMs)))
  expect(names.at(-1)).toBe('/logs/0.log.20290101-000002')
  expect(names).toEqual(names.toSorted())
  expect(rotatedName('/logs/0.log', rotationMs('/logs/0.log.20260102-030405', nowMs))).toBe(
    '/logs/0.log.20260102-030406',
  )
})

test('a full file system is trimmed at the cost of the namespace with most logs, unless something else fills it', () => {
  const file = (namespace: string, megabytes: number, modifiedMs: number, isCurrent = false) => ({
    namespace,
    sizeBytes: megabytes * 2 ** 20,
    modifiedMs,
    isCurrent,
  })
  const files = [file('quiet', 2, 0), file('noisy', 9, 9, true), file('noisy', 10, 5), file('noisy', 10, 3)]
  const trimmed = (megabytes: number) => logsToTrim(files, megabytes * 2 ** 20).map(({ modifiedMs }) => modifiedMs)
  expect([trimmed(5), trimmed(25), trimmed(100)]).toEqual([[3], [3, 5, 9], []])
})
