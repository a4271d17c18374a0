/** The usage graphs in Chromium. SKEIN_PICTURE names a file for a screenshot. */
import { afterAll, expect, test } from 'bun:test'
import { hourOf, saveHour } from '../../agent/feature/operations/usage/hour-files.ts'
import type { Step } from '../../agent/feature/operations/usage/ledger.ts'
import { stepMs } from '../../agent/feature/operations/usage/shared/series.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { openBrowser } from '../lab/browser.ts'
import { Lab } from '../lab/lab.ts'
import { pageLink, Visit } from './visit.ts'

let lab: Lab
afterAll(() => lab?.close(), 300_000)

test('the graphs show what a server recorded before its restart, with gaps where it was off', async () => {
  lab = await Lab.forTest('usage')
  const server = await lab.publicServer('s1', 1, { images: [], flags: ['--dht', 'none'] })
  const firstMs = (Math.floor(Date.now() / stepMs) - 280) * stepMs
  const steps = Array.from({ length: 270 }, (_, index): Step => {
    const load = 1 + Math.sin(index / 20)
    const values = { cpu: load / 2, memory: 2 ** 30, disk: 2 ** 34, received: load * 1e5, sent: load * 4e4 }
    return { startMs: firstMs + index * stepMs, seconds: 1, sums: [['', values]] }
  }).toSpliced(40, 20)
  for (const hour of new Set(steps.map(({ startMs }) => hourOf(startMs))))
    await saveHour(dataDirectoryAt(server.dataDirectory).usage, steps, hour)
  await server.up()
  await using browser = await openBrowser(server.host)
  const visit = await Visit.open(browser, await pageLink(server))
  await visit.go('usage')
  const memory = visit.page.getByRole('img', { name: /^Memory/ })
  await memory.hover()
  await visit.page.locator('.usage-legend').getByText('1 GiB', { exact: true }).waitFor()
  expect((await memory.locator('.usage-line-0').getAttribute('d'))!.match(/M/g)).toHaveLength(3)
  if (process.env.SKEIN_PICTURE) await visit.page.screenshot({ path: process.env.SKEIN_PICTURE })
  expect(visit.complaints).toEqual([])
}, 300_000)
