import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { mkdirSync } from 'node:fs'
import type { SiteReport } from '../../agent/feature/sites/sites/check/finding.ts'
import { isServing, Shop, smallShop, webDeployment } from '../lab/sites/shop.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

test('skein protect converts a running application, which is backed up and fails over as predicted', async () => {
  shop = await Shop.open('protect', smallShop)
  try {
    await shop.start()
    const { office } = shop
    const database = webDeployment('db', 1, 'shop')
    database.spec!.template.spec!.volumes = [{ name: 'settings', persistentVolumeClaim: { claimName: 'data' } }]
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } }
    await shop.create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec }, database)
    const serving = async () => (await shop.pods(office)).find(isServing)!
    const exec = async (script: string) =>
      shop.kubectl(office, 'exec', (await serving()).metadata!.name!, '--', 'sh', '-c', script)
    await shop.until('the order is stored', async () => Boolean(await exec('echo order | tee /settings/orders')))
    const { nodeName } = (await serving()).spec!

    async function remote(...args: string[]): Promise<string> {
      const { exitCode, stdout, stderr } = await office.skein([...args, '--kubeconfig', office.kubeconfig])
      expect(exitCode, stdout + stderr).toBe(0)
      return stdout
    }
    expect((await office.skein(['protect', 'typo', '--kubeconfig', office.kubeconfig])).stderr).toContain(
      'there is no namespace',
    )
    const plan = await remote('protect', 'retail', '--dry-run')
    console.log(plan)
    expect(plan).toContain('convert the PVC data')
    expect(plan).toContain('prevents renaming the site')
    expect(await office.kubectl(['get', 'namespace', 'retail', '--show-labels'])).not.toContain('site=shop')
    console.log(await remote('protect', 'retail', '--yes'))
    const again: { steps: string[]; report: SiteReport } = JSON.parse(await remote('protect', 'retail', '-o', 'json'))
    expect(again.steps).toEqual([])
    expect(again.report.predictions!.filter(({ node }) => node === nodeName)).toMatchObject([
      { failure: 'death', outcome: 'recovers' },
      { failure: 'death-during-cut', outcome: 'stops', code: 'no-third-vote' },
    ])

    const destination = `${office.directory}/backups`
    mkdirSync(destination)
    // A graceful stop would give the only vote to the shop.
    await office.end('SIGKILL')
    await office.start(['--snapshots', destination])
    await shop.until('a snapshot is taken', async () => Boolean(await office.ask('snapshot', 'take')))
    await shop.until('the volume is backed up', async () =>
      (await office.kubectl(['get', 'pv', '-o', 'json'])).includes('skein.local/last-backup'),
    )

    await shop.untilPaired('cluster')
    await shop.powerOff(shop.servers.find(({ name }) => name === nodeName)!)
    await shop.until('the pod runs next door', async () => (await serving()).spec!.nodeName !== nodeName, 240_000)
    expect(await exec('cat /settings/orders')).toContain('order')
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)
