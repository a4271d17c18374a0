import { expect, test } from 'bun:test'
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { nodes, pods, resourceclaims } from '../../../api/schema/generated/resources.ts'
import { reservedFor } from '../../../api/schema/resource-claims.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { testIf } from '../../../test/lab/conditional.ts'
import { failureOf } from '../../../test/lab/failure.ts'
import { until } from '../../../test/lab/until.ts'
import { mount } from '../host/mount.ts'
import type { NodeWorker } from '../node-worker.ts'
import { socketClient } from '../plugin/socket-client.ts'
import { DRAPlugin } from '../runtime/generated/plugin/claim_driver_pb.ts'
import { DevicePlugin, Registration } from '../runtime/generated/plugin/device_plugin_pb.ts'
import { PodResourcesLister } from '../runtime/generated/plugin/pod_resources_pb.ts'
import { Registration as Introduction } from '../runtime/generated/plugin/registration_pb.ts'
import { terminatePods } from '../shutdown/graceful-shutdown.ts'
import { testOnNode } from '../test/namespace.ts'
import { forever, inPhase, isReady, shell, statusOf } from '../test/pod.ts'
import { serveSocket } from '../test/socket-server.ts'
import { parseNumberList } from './allocation/settings.ts'
import { hardwareFlags } from './flags.ts'

/** In a tmpfs of the test's own mount namespace. */
const plug = '/dev/shm/by-id/scale'
const pinsCpus = availableParallelism() > 1
const hardware = hardwareFlags.parse({
  device: [`scale=${plug}`],
  offerDevices: 'named',
  cpuManagerPolicy: pinsCpus ? 'static' : 'none',
})
const having = (limits: Record<string, string>) => ({ containers: [shell(forever, { resources: { limits } })] })

testOnNode('hardware of a node', import.meta.path, { images: ['busybox'], hardware }, (node) => {
  const socket = (path: string) => join(node.directory, 'worker/kubelet', path)
  const offers = (resource: string, count: string) =>
    until(
      `${count} of ${resource}`,
      async () => (await node.client.resource(nodes).get('worker-1')).status?.allocatable?.[resource] === count,
    )
  const running = async (...given: Parameters<typeof node.createPod>) => {
    await node.createPod(...given)
    return node.podWhen(given[0], isReady)
  }
  const restart = async () => {
    await node.worker.stop()
    await node.startWorker()
  }

  test("a named device is one pod's, also after a restart of the agent, and is taken away when it is unplugged", async () => {
    mount('tmpfs', '/dev/shm', 'tmpfs', 0, '')
    mkdirSync('/dev/shm/by-id')
    symlinkSync('../../zero', plug)
    await restart()
    await offers('device.skein/scale', '1')
    const till = await running('till', { ...having({ 'device.skein/scale': '1' }), securityContext: { runAsUser: 7 } })
    expect(await node.inside(till, 'stat -c "%u %t:%T" /dev/skein/scale')).toBe('7 1:5')
    await restart()
    await node.createPod('second', having({ 'device.skein/scale': '1' }))
    expect(await node.told('second', 'FailedAllocation')).toContain('this node has 1, of which 0 are free')
    rmSync(plug)
    await node.told('till', 'DeviceUnplugged')
    await node.podWhen('till', (pod) => statusOf(pod)?.state?.waiting?.message?.includes('waiting for 1 of'))
    await offers('device.skein/scale', '0')
    symlinkSync('/dev/full', plug)
    expect(statusOf(await node.podWhen('till', isReady))!.restartCount).toBe(1)
    await node.remove('till')
    expect(await node.inside(await node.podWhen('second', isReady), 'stat -c %t:%T /dev/skein/scale')).toBe('1:7')
  })

  test('a device plugin chooses and equips, tells of health, and is waited for after a restart', async () => {
    const [broken, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const started: string[] = []
    const stop = await serveSocket(socket('device-plugins/gpu.sock'), (router) =>
      router.service(DevicePlugin, {
        getDevicePluginOptions: () => ({ hasPreferences: true, preStartRequired: true }),
        async *listAndWatch() {
          yield { devices: ['a', 'b'].map((id) => ({ id, health: 'Healthy' })) }
          await broken.promise
          yield { devices: [{ id: 'a', health: 'Healthy' }, { id: 'b' }] }
          await ended.promise
        },
        getPreferredAllocation: () => ({ containers: [{ ids: ['unknown', 'b'] }] }),
        allocate: ({ containers }) => ({
          containers: containers.map(({ ids }) => ({ variables: { GPU: ids.join() } })),
        }),
        preStartContainer({ ids }) {
          started.push(...ids)
          return {}
        },
      }),
    )
    const { client } = socketClient(Registration, socket('device-plugins/kubelet.sock'))
    const plugin = { version: 'v1beta1', endpoint: 'gpu.sock', resourceName: 'example.com/gpu' }
    for (const wrong of [
      { resourceName: 'cpu' },
      { resourceName: 'device.skein/scale' },
      { version: 'v9' },
      { endpoint: '../gpu.sock' },
    ]) {
      expect(String(await failureOf(client.register({ ...plugin, ...wrong })))).toMatch(/expected|has to/)
    }
    await client.register(plugin)
    await offers('example.com/gpu', '2')
    expect(await node.inside(await running('trains', having({ 'example.com/gpu': '1' })), 'echo $GPU')).toBe('b')
    expect(started).toEqual(['b'])
    const lister = socketClient(PodResourcesLister, socket('pod-resources/kubelet.sock')).client
    const { pod } = await lister.get({ namespace: 'default', name: 'trains' })
    expect(pod!.containers[0]!.devices).toMatchObject([{ resource: 'example.com/gpu', ids: ['b'] }])
    broken.resolve()
    await offers('example.com/gpu', '1')
    await node.podWhen(
      'trains',
      (one) => statusOf(one)?.allocatedResourcesStatus?.[0]?.resources?.[0]?.health === 'Unhealthy',
    )
    await restart()
    await node.createPod('early', having({ 'example.com/gpu': '1' }))
    await node.told('early', 'waiting for 1 of example.com/gpu')
    ended.resolve()
    await stop()
  })

  test('a claim is prepared for the first of its pods, and undone after the last, by an agent that started since', async () => {
    const driver = 'example.com'
    const calls: string[] = []
    const noting = (what: string) => (asked: { claims: { uid: string }[] }) => {
      calls.push(what)
      return { claims: { [asked.claims[0]!.uid]: {} } }
    }
    const claims = node.client.resource(resourceclaims, 'default')
    const requests = [{ name: 'one', exactly: { deviceClassName: 'any' } }]
    const made = await claims.create({ metadata: { name: 'shared' }, spec: { devices: { requests } } })
    const spec = { ...having({}), resourceClaims: [{ name: 'gpu', resourceClaimName: 'shared' }] }
    const users = [await node.createPod('one', spec), await node.createPod('two', spec)]
    await node.told('one', 'is not allowed to use ResourceClaim shared')
    const allocation = { devices: { results: [{ request: 'one', driver, pool: 'p', device: 'd' }] } }
    await claims.updateStatus(users.reduce<typeof made>(reservedFor, { ...made, status: { allocation } }))
    const stop = await serveSocket(socket('plugins_registry/driver.sock'), (router) => {
      router.service(Introduction, {
        getInfo: () => ({ type: 'DRAPlugin', name: driver, supportedVersions: ['v1.DRAPlugin'] }),
      })
      router.service(DRAPlugin, { nodePrepareResources: noting('prepare'), nodeUnprepareResources: noting('undo') })
    })
    for (const name of ['one', 'two']) await node.podWhen(name, isReady)
    await restart()
    for (const [name, expected] of Object.entries({ one: ['prepare'], two: ['prepare', 'undo'] })) {
      await node.client.resource(pods, 'default').delete(name)
      await node.podGone(name)
      expect(calls).toEqual(expected)
    }
    await stop()
  })

  testIf(pinsCpus, 'needs two CPUs')('the others leave a processor while a guaranteed pod has it', async () => {
    const cpusOf = async (name: string) => {
      const line = await node.inside(await node.podWhen(name, isReady), 'grep Cpus_allowed_list /proc/1/status')
      return parseNumberList(line.split('\t')[1]!)!
    }
    const all = await cpusOf('second')
    await running('pinned', having({ cpu: '1', memory: '64Mi' }))
    const own = await cpusOf('pinned')
    expect(own).toHaveLength(1)
    expect(await cpusOf('second')).toEqual(all.filter((id) => id !== own[0]))
    const resources = { limits: { cpu: '500m' }, requests: { cpu: '500m' } }
    await node.client
      .resource(pods, 'default')
      .patch('pinned', { spec: { containers: [{ name: 'main', resources }] } }, { type: 'strategic' }, 'resize')
    await node.podWhen('pinned', ({ status }) => status?.conditions?.some(({ reason }) => reason === 'Infeasible'))
    await node.remove('pinned')
    await until('it is free again', async () => (await cpusOf('second')).length === all.length)
  })

  test('before a shutdown a pod has its grace, not ready and not failed; critical ones end after it', async () => {
    const hostPath = { path: join(node.directory, 'gate'), type: 'DirectoryOrCreate' }
    const script =
      'trap "until [ -e /gate/open ]; do sleep 0.1; done; exit 0" TERM; touch /up; while true; do sleep 0.1; done'
    const volumeMounts = [{ name: 'gate', mountPath: '/gate', readOnly: true, recursiveReadOnly: 'IfPossible' }]
    const slow = await running('slow', {
      terminationGracePeriodSeconds: 200,
      volumes: [{ name: 'gate', hostPath }],
      containers: [shell(script, { volumeMounts })],
    })
    expect(statusOf(slow)!.volumeMounts).toMatchObject([{ recursiveReadOnly: 'Enabled' }])
    await node.inside(slow, 'until [ -e /up ]; do sleep 0.1; done')
    await running('critical', { ...having({}), priority: 2_000_001_000, priorityClassName: 'system-node-critical' })
    const ended = terminatePods(
      (node.worker as NodeWorker).pods,
      { totalMs: 300_000, criticalMs: 100_000 },
      systemClock,
    )
    await node.podWhen('second', inPhase('Failed'))
    expect((await node.podWhen('slow', (pod) => !isReady(pod))).status!.phase).toBe('Running')
    await node.podWhen('critical', isReady)
    writeFileSync(join(hostPath.path, 'open'), '')
    await ended
    const last = await node.podWhen('slow', inPhase('Failed'))
    expect([last.status!.reason, statusOf(last)!.state!.terminated!.exitCode]).toEqual(['Terminated', 0])
    await node.podWhen('critical', inPhase('Failed'))
  })
})
