import '../lab/needs-root.ts'
import { afterEach, expect, test } from 'bun:test'
import { type ReplicatedVolume, siteOwnerOf, volumeDriver } from '../../api/object/volume-kind.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import type { Server } from '../lab/server.ts'
import { isServing, Shop, webDeployment } from '../lab/sites/shop.ts'

let shop: Shop
afterEach(() => shop?.close(), 120_000)

function database(): object[] {
  const deployment = webDeployment('db', 1, 'shop')
  const pod = deployment.spec!.template.spec!
  pod.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  pod.containers[0]!.volumeMounts = [{ name: 'data', mountPath: '/data' }]
  const parameters = { every: '5s', failover: 'auto', maxLoss: '20s' }
  const spec = {
    storageClassName: 'auto',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '64Mi' } },
  }
  return [
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'auto' },
      provisioner: volumeDriver,
      volumeBindingMode: 'WaitForFirstConsumer',
      parameters,
    },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec },
    deployment,
  ]
}

const volumeOnMain = async (): Promise<ReplicatedVolume> =>
  JSON.parse(await shop.office.kubectl(['get', 'volumes.skein.local', '-o', 'json'])).items[0]

const podOn = async (server: Server): Promise<Pod | undefined> =>
  (await shop.pods(server)).find((pod) => isServing(pod) && pod.spec!.nodeName === server.name)

const run = async (server: Server, script: string): Promise<string> =>
  shop.kubectl(server, 'exec', (await podOn(server))!.metadata!.name!, '--', 'sh', '-c', script)

test.each(['during', 'at the start of'])(
  'a database fails over %s a cut, and keeps running when the line and its former server return',
  async (when) => {
    shop = await Shop.open('site-volumes')
    try {
      await shop.start()
      await shop.office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
      await shop.office.kubectl(['patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":"router"}}'])
      await shop.create(...database())
      await shop.until("the site's log owns the volume", async () => siteOwnerOf(await volumeOnMain())!.version > 0)
      const { primary } = (await volumeOnMain()).status
      const [first, second] = (shop.servers[0]!.name === primary ? shop.servers : shop.servers.toReversed()) as [
        Server,
        Server,
      ]
      await shop.until('the database runs', async () => Boolean(await podOn(first)))
      await shop.until('the router breaks ties', async () =>
        (await second.status())!.siteLog!.arbiter!.startsWith('router'),
      )
      await run(first, 'echo order > /data/orders; sync /data/orders')

      if (when === 'during') await shop.cutLine()
      // The last copy becomes older than maxLoss, so only the contact with the primary shows that it is current.
      await Bun.sleep(25_000)
      if (when !== 'during') await shop.cutLine()
      await shop.powerOff(first)
      const offMs = performance.now()
      await shop.until('the survivor reports the volume', async () =>
        JSON.stringify(await second.status()).includes('volume-primary-dead'),
      )
      await shop.until('the database runs next door', async () => Boolean(await podOn(second)))
      console.log(`the database ran again after ${Math.round((performance.now() - offMs) / 1000)} s`)
      expect(await run(second, 'cat /data/orders; echo later >> /data/orders')).toContain('order')
      const containersOf = (pod?: Pod) => pod?.status?.containerStatuses?.map(({ containerID }) => containerID)
      const containers = containersOf(await podOn(second))

      // The merge finds the former primary alive in one case, and dead in the other.
      if (when !== 'during') await shop.restoreLine().then(() => shop.untilState(second, 'connected'))
      await shop.cluster.plugIn(first)
      await first.start()
      if (when === 'during') await shop.untilState(first, 'branch').then(() => shop.restoreLine())
      for (const server of shop.servers) await shop.untilState(server, 'connected')
      await shop.until(
        'main has one serving pod',
        async () => (await shop.pods(shop.office)).map(isServing).join() === 'true',
      )
      await shop.until('the copy has caught up', async () => !(await volumeOnMain()).status.behindSince)
      expect((await volumeOnMain()).status).toMatchObject({ primary: second.name, epoch: 2, copies: [first.name] })
      expect(containersOf(await podOn(second))).toEqual(containers)
      expect(await run(second, 'cat /data/orders')).toContain('order\nlater')

      const skein = (...args: string[]) => shop.office.skein([...args, '--data-dir', shop.office.dataDirectory])
      const health = async () => (await skein('health')).stdout
      await shop.until('the loss is an incident', async () =>
        /retail\/data may have lost \d+s of writes between/.test(await health()),
      )
      await skein(
        .../skein (status --acknowledge \S+ --subject \S+@\w+)/
          .exec((await health()).replace(/\s+/g, ' '))![1]!
          .split(' '),
      )
      await shop.until('the incident is closed', async () => !(await volumeOnMain()).status.lostWrites)
    } catch (error) {
      const events = shop.servers.map((server) => shop.kubectl(server, 'get', 'events').catch(() => ''))
      console.error(await shop.describe(), ...(await Promise.all(events)))
      throw error
    }
  },
  900_000,
)
