/** The database's server stays alive, but loses its disk or its pod network. */
import '../lab/needs-root.ts'
import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import type { Server } from '../lab/server.ts'
import { Shop } from '../lab/sites/shop.ts'
import { demoShop } from '../lab/sites/shop-demo.ts'
import { Till } from '../lab/sites/till.ts'

setDefaultTimeout(900_000)

let [shop, till, primary, standby] = [] as unknown as [Shop, Till, Server, Server]

// A yield blocks the next one for ten minutes, and a new cluster takes less time.
beforeEach(async () => {
  shop = await Shop.open('broken-server', { ...demoShop, diskMb: 3000 })
  shop.patienceMs = 200_000
  till = new Till(shop)
  await shop.start()
  await till.install()
  await shop.untilPaired('cluster')
  ;({ primary, standby } = await till.roles(shop.office))
})
afterEach(async () => {
  // The lab cannot be removed while a disk is shut down.
  await primary?.powerOff()
  await shop?.close()
})

async function untilYielded(reason: string): Promise<void> {
  const [{ office }, startMs] = [shop, performance.now()]
  await shop.until('the standby runs the database', async () => (await till.roles(office)).primary === standby)
  await till.untilSelling(standby)
  console.log(`the standby sells after ${Math.round((performance.now() - startMs) / 1000)} s`)
  const text = `${primary.name} has yielded its protected pods, because ${reason}`
  expect(await office.kubectl(['get', 'events', '--field-selector', 'reason=Yielded'])).toContain(text)
  await shop.until(
    'health names the fault',
    async () => (await office.skein(['health', '--data-dir', office.dataDirectory])).stdout.includes(text),
    60_000,
  )
}

test('a server whose disk fails yields, and is the standby after a repair', async () => {
  await using _customers = till.keepSelling()
  await till.untilSold(10)
  await till.untilMirrorCurrent()
  primary.disk!.shutDown()
  await untilYielded('its data disk fails with EIO')
  expect(await till.takeLost(standby)).toEqual([])
  await shop.powerOff(primary)
  await shop.powerOn(primary)
  await till.untilMirrorCurrent()
})

test('a server that can give no pod an address hands its volume over', async () => {
  await using _customers = till.keepSelling()
  await till.untilSold(10)
  const configuration = await output(['find', primary.dataDirectory, '-xdev', '-name', '10-skein.conflist'])
  const { plugins } = await Bun.file(configuration.trim()).json()
  const [{ dataDir, ranges }] = plugins.map(({ ipam }: { ipam: object }) => ipam)
  // Leaked reservations: the plugin keeps a file for each address, with the ID of its container.
  for (let last = 0; last < 256; last++)
    await Bun.write(join(dataDir, 'skein', ranges[0][0].subnet.replace(/\d+\/24$/, last)), 'leaked')
  await shop.kubectl(shop.office, 'delete', 'pod', 'db-0')
  await untilYielded('pod retail/db-0 cannot start')
  expect(await till.takeLost(standby)).toEqual([])
  expect(await shop.kubectl(shop.office, 'get', 'events')).toContain('with all its data, because the server yields')
})
