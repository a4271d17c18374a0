import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import type { Server } from '../lab/server.ts'
import { isServing, Shop, smallShop, webDeployment } from '../lab/sites/shop.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

const { selector, template } = webDeployment('db', 1, 'shop').spec!
const containers = [{ name: 'main', image: 'skein.local/busybox:1', command: ['true'] }]
const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } }
const database = async (server: Server) =>
  (await shop.pods(server)).find((pod) => pod.metadata!.name === 'db-0' && isServing(pod))

test('a StatefulSet and a CronJob continue when a server dies during a cut', async () => {
  shop = await Shop.open('site-workloads', smallShop)
  const { office } = shop
  /** The Job of each pod that has succeeded, by the pod's name. */
  const runs = new Map<string, string>()
  const untilRun = (server: Server, before = runs.size) =>
    shop.until('another tick has run', async () => {
      for (const { metadata, status } of await shop.pods(server))
        if (status?.phase === 'Succeeded') runs.set(metadata!.name!, metadata!.labels!['job-name']!)
      return runs.size > before || (await Bun.sleep(2000).then(() => false))
    })
  try {
    await shop.start()
    await shop.create({
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: { selector, template },
    })
    await shop.until('the pod runs before the binding', async () => Boolean(await database(office)))
    const first = (await database(office))!
    await office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
    const spec = { schedule: '* * * * *', concurrencyPolicy: 'Forbid', successfulJobsHistoryLimit: 1, jobTemplate }
    await shop.create({ apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'report' }, spec })
    await shop.useRouter()
    const dead = shop.servers.find(({ name }) => name === first.spec!.nodeName)!
    const survivor = shop.servers.find((server) => server !== dead)!

    await shop.cutLine()
    await shop.untilState(survivor, 'branch')
    await untilRun(survivor)
    expect((await database(survivor))!.status!.containerStatuses).toEqual(first.status!.containerStatuses!)
    await shop.powerOff(dead)
    await shop.until(
      'the pod runs next door',
      async () => (await database(survivor))?.spec?.nodeName === survivor.name,
      240_000,
    )
    const second = (await database(survivor))!
    await untilRun(survivor)

    await shop.restoreLine()
    await shop.powerOn(dead)
    await shop.until(
      'main has the new pod',
      async () => (await database(office))?.metadata?.uid === second.metadata!.uid,
    )
    await untilRun(office)
    await shop.until('only the history is left', async () => (await shop.pods(office)).length === 2)
    expect((await database(office))!.status!.containerStatuses).toEqual(second.status!.containerStatuses!)
    expect(new Set(runs.values()).size).toBe(runs.size)
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)
