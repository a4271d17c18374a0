/** The ways to get a shared volume's data back, on real hosts. The tests build on each other. */
import '../../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { describeIf } from '../../lab/conditional.ts'
import { claim } from '../../lab/script-pod.ts'
import { isServing } from '../../lab/sites/shop.ts'
import { serveS3 } from '../../outside/s3-server.ts'
import { restrictedSpec, SharedShop, sharedClaim } from './shared-shop.ts'

setDefaultTimeout(1200_000)
let site: SharedShop

const skein = (...args: string[]) => site.shop.office.ask(...args)
const shell = async (pod: string, script: string) => (await site.kubectl('exec', pod, '--', 'sh', '-ec', script)).trim()

/** Starts the pod NAME with the PVC NAME. */
async function start(name: string): Promise<void> {
  const spec = { ...restrictedSpec(['sleep', '86400'], name, 'uploads'), terminationGracePeriodSeconds: 1 }
  await site.shop.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  await site.shop.until(`${name} runs`, async () => {
    await Bun.sleep(2000)
    return isServing(JSON.parse(await site.kubectl('get', 'pod', name, '-o', 'json')))
  })
}

/** The file system's type, and the file's owner and text. */
const contentOf = (pod: string) =>
  shell(pod, 'echo $(stat -f -c %T /data) $(stat -c %u:%g /data/file) $(cat /data/file)')

describeIf(process.arch === 'x64', 'real hosts need x86-64')('a shared volume', () => {
  beforeAll(async () => {
    site = await SharedShop.open()
    await site.shop.cluster.start()
    const labels = { 'skein.local/site': 'shop' }
    await site.shop.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'retail', labels } })
    await site.shop.create(sharedClaim('files'))
    await skein('volumes', 'definitions')
    await start('files')
  }, 1200_000)
  afterAll(() => site?.close(), 300_000)

  test('is restored from a snapshot and from a backup, and cloned, each time as a shared volume', async () => {
    await shell('files', 'echo snapshot > /data/file')
    const spec = { source: { persistentVolumeClaimName: 'files' } }
    const snapshot = { kind: 'VolumeSnapshot', name: 'early', apiGroup: 'snapshot.storage.k8s.io' }
    await site.shop.create({
      apiVersion: `${snapshot.apiGroup}/v1`,
      kind: snapshot.kind,
      metadata: { name: 'early' },
      spec,
    })
    await site.kubectl('wait', 'volumesnapshot/early', '--for=jsonpath={.status.readyToUse}=true', '--timeout=150s')

    await shell('files', 'echo backup > /data/file')
    const outside = site.shop.cluster.outside!
    const { url, credentials } = await serveS3(outside)
    const key = ['--recovery-key-file', outside.write('recovery-key', await site.shop.office.takeRecoveryKey())]
    await skein('backup', 'add-destination', url, '--credentials', outside.write('credentials', credentials), ...key)
    await skein('volumes', 'backup', 'retail/files')

    await shell('files', 'echo clone > /data/file')
    const filled = (name: string, dataSource: { kind: string; name: string }, storageClassName?: string) =>
      claim(name, { ...(sharedClaim(name, storageClassName) as { spec: object }).spec, dataSource })
    await site.shop.create(
      filled('snapshot', snapshot, 'copied'),
      filled('clone', { kind: 'PersistentVolumeClaim', name: 'files' }),
    )
    const restored = skein('volumes', 'restore', 'retail/files', '--to', 'backup').then(() => start('backup'))
    await Promise.all([start('snapshot'), start('clone'), restored])
    for (const name of ['snapshot', 'backup', 'clone']) expect(await contentOf(name)).toBe(`nfs 1000:2000 ${name}`)
  })

  test('comes back from the trash', async () => {
    await shell('files', 'echo trash > /data/file')
    await site.kubectl('delete', 'pods', '--all')
    await site.kubectl('delete', 'pvc', 'files')
    await site.shop.until('it is in the trash', async () => (await site.volume()).status.trashedAt !== undefined)
    await skein('volumes', 'undelete', 'retail/files')
    await start('files')
    expect(await contentOf('files')).toBe('nfs 1000:2000 trash')
  })
})
