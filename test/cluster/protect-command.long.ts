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
    database.spec!.template.spec!.volumes = [
      { name: 'settings', persistentVolumeClaim: { claimName: 'data' } },
      { name: 'uploads', persistentVolumeClaim: { claimName: 'uploads' } },
      { name: 'cache', persistentVolumeClaim: { claimName: 'cache' } },
    ]
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } }
    const pvc = (name: string, storageClassName: string) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name },
      spec: { ...spec, storageClassName },
    })
    // Folders as release 0.6.0 gave them by default.
    await shop.create(...['data', 'uploads', 'cache'].map((name) => pvc(name, 'local-path')), database)
    await shop.kubectl(office, 'annotate', 'pvc', '--all', 'skein.local/class-chosen-')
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

    const health = async () => (await office.skein(['health', '--kubeconfig', office.kubeconfig])).stdout
    await office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
    await shop.until('health names the PVCs without a class', async () =>
      /PVC retail\/cache has no replica.*and 2 more/.test(await health()),
    )
    // The command is killed after the first conversion, which it has requested at the same time as the node.
    const killed = `"$0" protect retail --yes --kubeconfig "$1" >"$2" 2>&1 &
      until grep -q -e '^retail/data:' -e failed "$2"; do sleep 0.1; done; kill -9 $!; cat "$2"`
    const printed = await office.host.output([
      'sh',
      '-c',
      killed,
      office.executable,
      office.kubeconfig,
      `${office.directory}/protect.txt`,
    ])
    expect(printed).not.toMatch(/failed|retail\/uploads:/)
    await shop.until(
      'the node has converted the rest',
      async () => !(await office.kubectl(['get', 'pv'])).includes('local-path'),
    )
    await shop.until('that warning has cleared', async () => !(await health()).includes('has no replica'))
    await shop.until('the pod runs again', async () => Boolean(await serving()))
    console.log(await remote('protect', 'retail', '--yes'))
    const again: { steps: string[]; report: SiteReport } = JSON.parse(await remote('protect', 'retail', '-o', 'json'))
    expect(again.steps).toEqual([])
    expect(again.report.predictions.filter(({ node }) => node === nodeName)).toMatchObject([
      { failure: 'death', outcome: 'recovers' },
      { failure: 'death-during-cut', outcome: 'stops', code: 'no-third-vote' },
    ])

    await shop.create(pvc('unused', 'local-path'))
    expect(await shop.kubectl(office, 'get', 'pvc', 'unused', '-o', 'json')).toContain('skein.local/class-chosen')
    const partial = await office.skein(['protect', 'retail', '--yes', '--kubeconfig', office.kubeconfig])
    expect(partial).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('Not protected: PVC unused') })

    const standby = shop.servers.find(({ name }) => name !== nodeName)!
    const primary = shop.servers.find(({ name }) => name === nodeName)!
    const warns = async () => {
      await Bun.sleep(10_000)
      return (await primary.status())!.warnings!.some(({ code }) => code === 'standby-not-ready')
    }
    await office.kubectl(['cordon', standby.name])

    const destination = `${office.directory}/backups`
    mkdirSync(destination)
    // A graceful stop would give the only vote to the shop.
    await office.end('SIGKILL')
    await office.start(['--snapshots', destination])
    await shop.until('a backup is taken', async () => Boolean(await office.ask('backup', 'take')))
    await shop.until('the volume is backed up', async () =>
      (await office.kubectl(['get', 'pv', '-o', 'json'])).includes('skein.local/last-backup'),
    )

    await shop.until('the primary warns about its standby', warns, 480_000)
    await shop.until('health shows it', async () => (await health()).includes(`could not take over from ${nodeName}`))
    await office.kubectl(['uncordon', standby.name])

    await shop.untilPaired('cluster')
    await shop.powerOff(primary)
    await shop.until('the pod runs next door', async () => (await serving()).spec!.nodeName !== nodeName, 240_000)
    expect(await exec('cat /settings/orders')).toContain('order')
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 1_500_000)
