import { expect, test } from 'bun:test'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hourOf, loadHours, saveHour } from './hour-files.ts'
import { Ledger, sumOf } from './ledger.ts'
import { spanMs, stepMs } from './shared/series.ts'

const container = (id: string, cpu: number, ageMs = spanMs) => ({
  id,
  namespace: 'shop',
  ageMs,
  counters: { cpu },
  gauges: { memory: 10 },
})

function steady(steps: number) {
  const ledger = new Ledger()
  for (let step = 0; step <= steps; step++) ledger.record([container('a', step * 150)], step * stepMs, step * stepMs)
  return ledger
}

test('a query within a step does not change its average', () => {
  const ledger = steady(0)
  ledger.record([container('a', 100)], 100_000, 100_000)
  ledger.record([container('a', 150)], stepMs, stepMs)
  expect(ledger.seriesOf('shop', 0)).toEqual({ times: [0], values: { cpu: [0.5], memory: [10] } })
  expect([ledger.seriesOf('other', 0).times, ledger.seriesOf('shop', 1).times]).toEqual([[], []])
})

test('a new container counts from zero, but neither an old one nor a counter that was reset', () => {
  const ledger = steady(1)
  ledger.record([container('a', 0), container('new', 30, 60_000), container('old', 9999)], 2 * stepMs, 2 * stepMs)
  expect(ledger.seriesOf('shop', 0).values.cpu).toEqual([0.5, 0.1])
})

test('24 hours are kept across a restart, and a damaged file loses only its hour', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'skein-usage-'))
  await using _removal = { [Symbol.asyncDispose]: () => rm(directory, { recursive: true }) }
  const ledger = steady(400)
  expect(ledger.steps).toHaveLength(288)
  for (const hour of new Set(ledger.steps.map(({ startMs }) => hourOf(startMs))))
    await saveHour(directory, ledger.steps, hour)
  expect(new Ledger(await loadHours(directory)).seriesOf('shop', 0)).toEqual(ledger.seriesOf('shop', 0))
  await Bun.write(join(directory, '20.json'), '[{"seconds":1}]')
  expect(await loadHours(directory)).toHaveLength(276)
})

test('the series of nodes are added by time', () => {
  const other = { times: [stepMs, 7, 9 * stepMs], values: { cpu: [1, 1, 1] } }
  expect(sumOf([steady(2).seriesOf('shop', 0), other], 2 * stepMs).values.cpu).toEqual([0.5, 1.5])
})

test('a container that was still starting at the previous reading counts from zero', () => {
  const ledger = steady(0)
  ledger.record([container('new', 5, 12_000)], 10_000, 10_000)
  expect(ledger.seriesOf('shop', 0).values.cpu).toEqual([0.5])
})

test('the usage of a namespace falls to zero when its last pod stops', () => {
  const ledger = steady(1)
  ledger.record([], 2 * stepMs, 2 * stepMs)
  expect(ledger.seriesOf('shop', 0).values).toEqual({ cpu: [0.5, 0], memory: [10, 0] })
})
