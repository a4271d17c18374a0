import { afterAll, expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import type { Keyring } from '../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { startTestServer } from '../../../../test/kubectl/test-server.ts'
import { failureOf } from '../../../../test/lab/failure.ts'
import { Dashboard, type DashboardOptions } from './dashboard.ts'

const api = await startTestServer()
const directory = { page: join(api.directory, 'page.json'), pageCertificate: join(api.directory, 'serving.json') }
const sources = {
  directory,
  gateway: api.server.gateway,
  liveKeyring: new LiveKeyring({ authority: api.authority } as Keyring),
  clock: systemClock,
  log: silentLogger,
}
const page = new Dashboard(sources as DashboardOptions)
const open = (listen?: string) => page.open({ listen, user: 'ann', groups: [] })

afterAll(async () => {
  await page.stop()
  await api.stop()
})

test.each(['', '6480', 'shop.test:80', '127.0.0.1:99999'])('--listen %p is refused in one sentence', async (listen) => {
  expect(String(await failureOf(open(listen)))).toContain('expected ADDRESS or ADDRESS:PORT')
})

test('it stays where it was when a move fails, comes back after a restart, and not once it is closed', async () => {
  // The API has this port on 127.0.0.1, so nobody has it on all addresses.
  const port = api.server.ports[0]
  const [link] = (await open(`127.0.0.77:${port}`)).links
  const isServed = () =>
    fetch(link!, { keepalive: false }).then(
      ({ ok }) => ok,
      () => false,
    )
  expect(String(await failureOf(open(`127.0.0.1:${port}`)))).toContain('cannot serve the dashboard on')
  expect(await isServed()).toBe(true)
  await page.stop()
  await page.resume()
  expect((await open()).links[0]).toStartWith(`http://127.0.0.77:${port}/#/link/`)
  await page.close()
  await page.resume()
  expect([await isServed(), existsSync(directory.page)]).toEqual([false, false])
}, 120_000)
