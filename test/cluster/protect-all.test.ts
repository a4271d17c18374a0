import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readImageArchive } from '../../agent/worker/oci/archive.ts'
import { writeImageArchive } from '../fixtures/images/archive.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { output } from '../lab/command.ts'
import { claim, claimed, manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { playMirrorScene } from '../lab/sites/mirror-scene.ts'
import { Shop } from '../lab/sites/shop.ts'
import { tellingService } from '../lab/telling-pods.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

const container = {
  name: 'main',
  image: 'skein.local/busybox:1',
  command: ['sh', '-c', 'cd /data; test -s index.html || { echo $$$RANDOM >index.html; sync; }; exec httpd -f -p 8080'],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
}
const labels = { app: 'db' }
const template = {
  metadata: { labels },
  spec: { containers: [container], volumes: [claimed('data')], terminationGracePeriodSeconds: 1 },
}
const metadata = { name: 'db' }
const small = { resources: { requests: { storage: '64Mi' } } }
const database = (more = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata,
  spec: { selector: { matchLabels: labels }, template: { ...template, spec: { ...template.spec, ...more } } },
})
const application = manifest(
  claim('data', { ...small, storageClassName: 'local-path' }),
  database(),
  tellingService('db', 'db', { type: 'LoadBalancer', ports: [{ port: 8080 }] }),
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata,
    spec: { defaultBackend: { service: { name: 'db', port: { number: 8080 } } } },
  },
)

/** The new image is in no registry, and arrives later by an import. */
async function updatesOnlyWithImage(responds: () => Promise<boolean>): Promise<void> {
  const image = '127.0.0.1:1/db:2'
  const kubectl = (line: string) => shop.office.kubectl(line.split(' '))
  const pod = () => kubectl('get pod db-0 -o jsonpath={.metadata.uid},{.metadata.deletionTimestamp}')
  const before = await pod()
  await kubectl(`set image statefulset/db main=${image}`)
  await shop.until('the update says why it waits', async () =>
    (await kubectl('get statefulset db -o jsonpath={.status.conditions}')).includes(`cannot pull ${image}`),
  )
  expect(await pod()).toBe(before)
  await shop.until('the old version responds', responds)
  const scratch = mkdtempSync(join(tmpdir(), 'skein-update-'))
  try {
    const [archive, root] = [join(scratch, 'db.tar'), join(scratch, 'root')]
    const [busybox] = await readImageArchive(makeImages(['busybox'])[0]!)
    mkdirSync(root)
    for (const blob of busybox!.blobs.values()) {
      if (!blob.mediaType.includes('layer') || 'bytes' in blob) continue
      const layer = Bun.file(blob.file).slice(blob.offset, blob.offset + blob.sizeBytes)
      await Bun.write(archive, await layer.bytes())
      await output(['tar', '-xf', archive, '-C', root])
    }
    writeImageArchive(archive, { name: image, layers: [root], config: { Env: ['PATH=/bin'] } }, join(scratch, 'layout'))
    await shop.office.ask('images', 'add', archive)
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
  await shop.until('the new version runs', async () =>
    (await kubectl('get pods -o jsonpath={..containers[0].image},{..phase}')).includes(`${image},Running`),
  )
  await shop.until('the new version responds', responds)
}

test('one command mirrors a folder, and protect --all keeps the addresses and covers a new namespace', async () => {
  shop = await Shop.open('protect-all', { nodes: 3, perSite: 3, siteNames: [] })
  const { cluster, office: first } = shop
  const kubectl = (line: string, stdin?: string) => first.kubectl(line.split(' '), { stdin })
  const addressOf = (kind: string) => kubectl(`get ${kind} db -o jsonpath={.status.loadBalancer.ingress[0].ip}`)
  const get = (host: string) =>
    cluster.sites[0]!.uplink.output(['curl', '-fsS', '--noproxy', '*', '-m', '2', `http://${host}/`])
  const health = async () => (await first.skein(['health', '--data-dir', first.dataDirectory])).stdout
  try {
    await cluster.start()
    await kubectl('create --validate=false -f -', application)
    await shop.until('a dry run names the folder that it skips', async () =>
      (await first.ask('volumes', 'convert', '--all', '--dry-run')).includes(
        'skip default/data, because it has chosen',
      ),
    )
    // A folder as a single server gives it by default.
    await kubectl('annotate pvc data skein.local/class-chosen-')
    const atNode = `${shop.addressOf(first)}:8080`
    const data = await cluster.eventually('it responds', () => get(atNode))
    await shop.until('health lists it', async () =>
      /statefulset default\/db stops.*\n.*skein volumes convert --all/.test(await health()),
    )
    expect(await first.ask('volumes', 'convert', '--all')).toContain('PVC default/data is ready')
    expect(await first.ask('volumes', 'convert', '--all')).toContain('no PVC needs a conversion')

    await first.ask('pool', 'add', 'lan', '192.168.1.240/30')
    const addresses = () => Promise.all(['service', 'ingress'].map(addressOf))
    await shop.until('it has pool addresses', async () =>
      (await addresses()).every((one) => one.startsWith('192.168.1.24')),
    )
    const before = await addresses()
    expect(await first.ask('protect', '--all', '--yes')).toContain('All namespaces are protected')
    for (const host of [atNode, `${before[0]}:8080`, before[1]!])
      await shop.until(`${host} responds`, async () => (await get(host)) === data)
    expect(await addresses()).toEqual(before)
    expect(await health()).not.toContain('statefulset default/db stops')

    await updatesOnlyWithImage(async () => (await get(atNode)) === data)

    await kubectl('create namespace later')
    expect(await kubectl('get namespace later --show-labels')).toContain('skein.local/site=')
    expect(await first.ask('export')).toContain('protectsNamespaces: true')

    await kubectl('label namespace default later skein.local/protect=false')
    await shop.until(
      'the proxy is for all sites again',
      async () => !(await kubectl('-n kube-system get services --show-labels')).includes('bound-site'),
    )
    expect(await addresses()).toEqual(before)
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)

/** Starts a database with a default PVC in a namespace without protection. Returns a check that it has failed over with its data. */
async function startUnprotected(primary: Server, bystander: Server): Promise<() => Promise<void>> {
  const kubectl = (line: string, stdin?: string) => bystander.kubectl(['-n', 'later', ...line.split(' ')], { stdin })
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: [primary.name] }]
  const nodeAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: { matchFields } }],
  }
  const read = () => kubectl('exec db-0 -- grep . /data/index.html')
  await kubectl(
    'create --validate=false -f -',
    manifest(claim('data', small), database({ affinity: { nodeAffinity } })),
  )
  const data = await shop.cluster.eventually('the unprotected database has data', read)
  await kubectl('exec db-0 -- sync /data/index.html /data')
  const nodeOfPod = () => kubectl('get pod db-0 -o jsonpath={.spec.nodeName}')
  expect(await nodeOfPod()).toBe(primary.name)
  return async () => {
    const hasMoved = async () => (await nodeOfPod()) !== primary.name
    await shop.until(
      'the unprotected database has its data on another server',
      async () => (await hasMoved()) && (await read()) === data,
    )
  }
}

test("a pod's two volumes lose no write when an agent or a mirror process is killed, or the primary's cable is pulled", async () => {
  try {
    await playMirrorScene(shop, (step) => console.log(new Date().toISOString(), step), startUnprotected)
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)
