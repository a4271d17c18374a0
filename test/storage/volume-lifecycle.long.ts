/** A copied volume from its first PVC to its purge. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import type { ReplicatedVolume } from '../../api/object/volume-kind.ts'
import { failureOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

setDefaultTimeout(400_000)
let lab: Lab
const servers: Server[] = []

const kubectl = (command: string) => servers[0]!.kubectl(['-n', 'shop', ...command.split(' ')])
const refusalOf = async (attempt: Promise<unknown>) => String(await failureOf(attempt))
const volume = async (): Promise<ReplicatedVolume> => JSON.parse(await kubectl('get volumes -o json')).items[0]
const untilFiles = (names: string) =>
  untilEqual('the pod has its files', () => kubectl('exec db-0 -- ls /data').catch(String), names)

async function apply(object: object): Promise<void> {
  const path = join(servers[0]!.directory, 'object.json')
  await Bun.write(path, JSON.stringify(object))
  await kubectl(`apply -f ${path}`)
}

const storageClass = (parameters: object) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'auto' },
  provisioner: 'volumes.skein.local',
  volumeBindingMode: 'WaitForFirstConsumer',
  parameters,
})

beforeAll(async () => {
  lab = await Lab.forTest('lifecycle')
  const { router } = await (await lab.segment()).network('shop', 7, 'none')
  for (const number of [1, 2, 3])
    servers.push(
      await lab.networkServer(`s${number}`, router, 7, 10 + number, { flags: ['--dht', 'none'], images: ['busybox'] }),
    )
  const [first, ...others] = servers as [Server, ...Server[]]
  await first.up()
  await first.pack(others)
  await Promise.all(others.map((server) => server.up()))
  await kubectl('create namespace shop')
  await kubectl('cordon s1')
})
afterAll(() => lab?.close())

test('the first PVC gets its volume', async () => {
  expect(await kubectl('get storageclasses -o name')).toMatch(/copied\n.*local-path\n.*mirrored/)
  expect(await refusalOf(apply(storageClass({ evry: '5s' })))).toContain('unknown parameter')
  await apply(storageClass({ every: '5s', failover: 'auto' }))
  const labels = { app: 'db' }
  const container = {
    name: 'db',
    image: 'skein.local/busybox:1',
    command: ['sleep', '9999'],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  }
  const claim = {
    storageClassName: 'auto',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '100Mi' } },
  }
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [container] } }
  const spec = {
    selector: { matchLabels: labels },
    template,
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  await apply({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec })
  await untilFiles('')
  await kubectl('exec db-0 -- touch /data/orders')
})

test('careless commands are refused', async () => {
  const { metadata, status } = await volume()
  expect(await refusalOf(kubectl('delete volumes --all'))).toContain('delete its PVC instead')
  expect(await refusalOf(kubectl('delete crd volumes.skein.local'))).toContain('while there are Volumes')
  const patch = (change: object) =>
    refusalOf(kubectl(`patch volume ${metadata!.name} --type merge -p ${JSON.stringify(change)}`))
  expect(await patch({ status: { primary: 's1' } })).toContain('skein volumes promote')
  expect(await patch({ spec: { policy: { copies: -1 } } })).toContain('spec.policy.copies')
  expect(await refusalOf(servers[0]!.ask('node', 'remove', status.primary))).toContain('PVC shop/data-db-0')
})

test('undo of a deleted namespace brings the data back', async () => {
  await kubectl('delete namespace shop')
  await untilEqual('the PV is gone', () => kubectl('get pv -o name'), '')
  await servers[0]!.ask('undo', '--last', '--yes')
  await untilFiles('orders\n')
})

test('the volume follows a drain, and comes back when its new primary dies', async () => {
  const { primary: first } = (await volume()).status
  await kubectl(`drain ${first} --ignore-daemonsets`)
  await untilFiles('orders\n')
  await kubectl(`uncordon ${first}`)
  const { primary: second } = (await volume()).status
  expect(second).not.toBe(first)
  const dead = servers.find(({ name }) => name === second)!
  const beganMs = performance.now()
  await dead.host.output(['ip', 'link', 'set', 'eth0', 'down'])
  await dead.powerOff()
  await untilEqual(
    'the pod is replaced',
    () => kubectl('get pod db-0 -o jsonpath={.spec.nodeName}').catch(String),
    first,
  )
  await untilFiles('orders\n')
  console.log(`failover took ${Math.round((performance.now() - beganMs) / 1000)} s`)
  expect(await kubectl('get events')).toContain(`${first} took over from ${second}`)
  await servers[0]!.ask('node', 'remove', second)
  await kubectl(`delete node ${second}`)
})

test('a purged volume disappears', async () => {
  await kubectl('delete namespace shop')
  await untilEqual('the PV is gone', () => kubectl('get pv -o name'), '')
  await servers[0]!.ask('volumes', 'purge', (await volume()).metadata!.name!)
  // The Volume is the record of the failover's lost writes.
  await servers[0]!.ask('status', '--acknowledge', 'volume-writes-lost')
  await untilEqual('the Volume is gone', () => kubectl('get volumes -o name'), '')
})
