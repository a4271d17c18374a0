import { afterAll, afterEach, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Code } from '@connectrpc/connect'
import type { Client } from '../../../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../../../api/local/local-api.ts'
import { attachmentName, uniqueVolumeName } from '../../../../api/object/attached-volume.ts'
import {
  csidrivers,
  csinodes,
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  volumeattachments,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod, Volume } from '../../../../api/schema/generated/types/core-v1.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { failureOf } from '../../../../test/lab/failure.ts'
import { until } from '../../../../test/lab/until.ts'
import type { FieldContext } from '../../model/downward-api.ts'
import { KubeletDirectory } from '../../plugin/kubelet-directory.ts'
import { testInNamespace } from '../../test/namespace.ts'
import { createNodeDirectory, removeFiles } from '../../test/node.ts'
import { serveSocket } from '../../test/socket-server.ts'
import { ServiceAccountTokens } from '../driver/service-account-token.ts'
import { PodVolumes } from '../pod-volumes.ts'
import { FolderDriver } from './test/folder-driver.ts'

const csi = { driver: 'example.com', volumeHandle: 'disk-1', fsType: 'ext4' }
const merge = { type: 'merge' } as const

async function describeCluster(client: Client): Promise<void> {
  await client.resource(namespaces).create({ metadata: { name: 'shop' } })
  await client.resource(nodes).create({ metadata: { name: 'one' } })
  const [metadata, accessModes, capacity] = [{ name: 'data' }, ['ReadWriteOnce'], { storage: '1Ki' }]
  const claims = client.resource(persistentvolumeclaims, 'shop')
  const claim = await claims.create({
    metadata,
    spec: { accessModes, resources: { requests: capacity }, volumeName: 'data' },
  })
  await claims.updateStatus({ ...claim, status: { phase: 'Bound', capacity } })
  const claimRef = { namespace: 'shop', name: 'data', uid: claim.metadata!.uid }
  await client.resource(persistentvolumes).create({ metadata, spec: { accessModes, capacity, csi, claimRef } })
}

testInNamespace("a driver's volumes on a node", import.meta.path, {}, () => {
  const directory = createNodeDirectory()
  const kubelet = new KubeletDirectory(directory, undefined)
  const driver = new FolderDriver(kubelet, join(directory, 'disk'))
  const plugin = { name: csi.driver, endpoint: join(directory, 'csi.sock'), versions: ['1.0.0'] }
  let api: LocalApi
  let client: Client
  let volumes: PodVolumes
  let stopDriver: () => Promise<void>

  const startAgent = () => {
    const node = { nodeName: 'one', events: { record() {} }, tokens: new ServiceAccountTokens(client, clock) }
    volumes = new PodVolumes({ directory: join(directory, 'pods'), client, kubelet, clock, log, ...node })
  }
  const register = async () => (await volumes.drivers.csi()).register(plugin)
  const prepare = async (uid: string, source: Partial<Volume> = { persistentVolumeClaim: { claimName: 'data' } }) => {
    const spec = { containers: [], volumes: [{ name: 'v', ...source }], securityContext: { fsGroup: 77 } }
    const pod: Pod = { metadata: { name: uid, namespace: 'shop', uid }, spec }
    return (await volumes.prepare(pod, {} as FieldContext)).get('v')!.path
  }
  const refusal = async (work: Promise<unknown>) => String(await failureOf(work))
  const calls = () => driver.calls.splice(0).join(', ')
  const inUse = async () => (await client.resource(nodes).get('one')).status?.volumesInUse ?? []

  beforeAll(async () => {
    api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'one' })
    client = api.client('system:node:one')
    await describeCluster(client)
    mkdirSync(driver.folder)
    writeFileSync(join(driver.folder, 'sales'), 'kept')
    stopDriver = await serveSocket(plugin.endpoint, driver.routes)
    startAgent()
    await register()
  })
  afterEach(async () => {
    for (const uid of await volumes.podUids()) await volumes.release(uid)
    calls()
    expect(readFileSync(join(driver.folder, 'sales'), 'utf8')).toBe('kept')
    expect([readdirSync(join(kubelet.path, 'pods')), await inUse()]).toEqual([[], []])
  })
  afterAll(async () => {
    await Promise.all([volumes.drivers.stop(), stopDriver()])
    await api.stop()
    removeFiles(directory)
  })

  test('the cluster is told of the driver, and again when somebody deletes that', async () => {
    await client.resource(csinodes).delete('one')
    await until('it is told again', async () => (await client.resource(csinodes).list()).items.length === 1)
    const entry = { name: csi.driver, nodeID: 'id-1', topologyKeys: ['example.com/rack'], allocatable: { count: 7 } }
    expect((await client.resource(csinodes).get('one')).spec.drivers).toEqual([entry])
    expect((await client.resource(nodes).get('one')).metadata!.labels).toEqual({ 'example.com/rack': 'a' })
  })

  test('a volume is mounted only once the Node that says that it is in use lists it as attached', async () => {
    const attachments = client.resource(volumeattachments)
    const spec = { attacher: csi.driver, nodeName: 'one', source: { persistentVolumeName: 'data' } }
    const made = await attachments.create({ metadata: { name: attachmentName(csi, 'one') }, spec })
    await attachments.updateStatus({ ...made, status: { attached: true, attachmentMetadata: { lun: '3' } } })
    expect(await refusal(prepare('a'))).toContain('is not attached to this node yet')
    expect([calls(), await inUse()]).toEqual(['', [uniqueVolumeName(csi)]])
    const status = { volumesAttached: [{ name: uniqueVolumeName(csi), devicePath: '' }] }
    const setReady = (ready: string) =>
      client
        .resource(nodes)
        .patch('one', { status: { ...status, conditions: [{ type: 'Ready', status: ready }] } }, merge, 'status')
    await setReady('Unknown')
    expect(await refusal(prepare('a'))).toContain('is not attached to this node yet')
    await setReady('True')
    expect(statSync(join(await prepare('a'), 'sales')).gid).toBe(77)
    const targetPath = '/var/lib/kubelet/pods/a/volumes/kubernetes.io~csi/data/mount'
    expect(driver.published).toMatchObject({ targetPath, publishContext: { lun: '3' } })
  })

  test('pods share what is staged; the next agent finds it without the driver, and gives it back by it', async () => {
    await Promise.all([prepare('a'), prepare('b')])
    await volumes.drivers.stop()
    startAgent()
    await prepare('a')
    expect(await refusal(volumes.release('b'))).toContain('not found in the list of registered CSI drivers')
    await register()
    await volumes.release('b')
    expect([calls(), await inUse()]).toEqual(['stage, publish, publish, unpublish', [uniqueVolumeName(csi)]])
    await volumes.release('a')
    expect(calls()).toBe('unpublish, unstage')
  })

  test.each([
    ['stage', Code.InvalidArgument, 'stage'],
    ['stage', Code.DeadlineExceeded, 'stage, unstage'],
    ['publish', Code.Internal, 'stage, publish, unpublish, unstage'],
  ])('what may have happened is taken back: %s fails with %d', async (call, code, expected) => {
    driver.failures.set(call, code)
    expect(await refusal(prepare('a'))).toContain(`rpc error: code = ${Code[code]} desc = as told`)
    await volumes.release('a')
    expect(calls()).toBe(expected)
  })

  test('a volume for one pod is mounted for the second when the first has gone', async () => {
    const allow = (mode: string) =>
      client.resource(persistentvolumes).patch('data', { spec: { accessModes: [mode] } }, merge)
    await allow('ReadWriteOncePod')
    await prepare('first')
    expect(await refusal(prepare('second'))).toContain('already in use by another pod')
    await volumes.release('first')
    await prepare('second')
    await volumes.release('second')
    await allow('ReadWriteOnce')
  })

  test('a pod goes although unstaging fails, which is tried again', async () => {
    await prepare('a')
    driver.failures.set('unstage', Code.Internal)
    await volumes.release('a')
    await until('it is not in use any more', async () => (await inUse()).length === 0)
    expect(calls()).toBe('stage, publish, unpublish, unstage, unstage')
  })

  test('while a driver leaves a volume mounted, its data stays and it counts as in use', async () => {
    await prepare('a')
    driver.leavesMounts = true
    expect(await refusal(volumes.release('a'))).toContain('is still mounted')
    expect([calls(), await inUse()]).toEqual(['stage, publish, unpublish', [uniqueVolumeName(csi)]])
    driver.leavesMounts = false
  })

  test('a mounted volume grows, also after a failure', async () => {
    await prepare('a')
    const [claims, capacity] = [client.resource(persistentvolumeclaims, 'shop'), { storage: '2Ki' }]
    await client.resource(persistentvolumes).patch('data', { spec: { capacity } }, merge)
    await claims.patch(
      'data',
      { status: { allocatedResourceStatuses: { storage: 'NodeResizePending' } } },
      merge,
      'status',
    )
    driver.failures.set('expand 2048', Code.Internal)
    await prepare('a')
    await until('it has grown', async () => (await claims.get('data')).status!.capacity!.storage === '2Ki')
    expect((await claims.get('data')).status).toEqual({ phase: 'Bound', capacity })
    expect(calls()).toBe('stage, publish, expand 2048, expand 2048')
  })

  test('a pod describes a volume itself only where the driver allows it, and cannot pass for another', async () => {
    const key = 'csi.storage.k8s.io/pod.namespace'
    const inline = { csi: { driver: csi.driver, volumeAttributes: { [key]: 'bank' } } }
    expect(await refusal(prepare('a', inline))).toContain('volume mode "Ephemeral" not supported')
    const spec = { podInfoOnMount: true, volumeLifecycleModes: ['Ephemeral'] }
    await client.resource(csidrivers).create({ metadata: { name: csi.driver }, spec })
    await prepare('a', inline)
    expect([calls(), driver.published!.volumeContext[key]]).toEqual(['publish', 'shop'])
  })
})
