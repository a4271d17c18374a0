/** A pod on a `copied` volume of a single node, while the agent is killed, the host's disk fills and the power fails. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { loopsBelow } from '../../agent/feature/data/volumes/image/loop.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { mountsBelow } from '../../agent/worker/host/mount.ts'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(600_000)
let lab: Lab
let server: Server
/** The writer's volume, at the kubelet's path. */
let mounted: string

beforeAll(async () => {
  lab = await Lab.forTest('images')
  server = await lab.server('s1', {
    images: ['busybox'],
    async prepare(one) {
      one.disk = await SmallDisk.mount(one.dataDirectory, 1600)
    },
  })
  await server.up()
})
afterAll(async () => {
  await server?.remove()
  await server?.disk?.unmount()
  await lab?.close()
})

const apply = (...items: object[]) => server.kubectl(['apply', '-f', '-'], { stdin: manifest(...items) })
const field = (object: string, path: string) => server.kubectl(['get', object, '-o', `jsonpath={${path}}`])
const inside = (pod: string, script: string) => server.kubectl(['exec', pod, '--', 'sh', '-c', script])
const runs = (pod: string) => untilEqual(`${pod} runs`, () => field(`pod/${pod}`, '.status.phase'), 'Running')
const copied = (storage: string) => claim('data', { storageClassName: 'copied', resources: { requests: { storage } } })
const images = () => dataDirectoryAt(server.dataDirectory).volumeImages
const commits = () => (existsSync(join(mounted, 'log')) ? readFileSync(join(mounted, 'log')).length : 0)
const restarts = () => field('pod/writer', '.status.containerStatuses[0].restartCount')

let restartsAfterGrowth: string

async function keepsWriting(more = 30): Promise<void> {
  const before = commits()
  await until('the pod has flushed more writes', () => commits() >= before + more)
}

test('a pod writes to a new volume', async () => {
  // Any I/O error ends the container.
  const script = `set -e; cd /data; while true; do dd if=/dev/zero of=block bs=64k count=4 conv=fsync 2>/dev/null
    echo | dd conv=fsync >>log 2>/dev/null; sleep 0.05; done`
  const mounts = [{ name: 'data', mountPath: '/data' }]
  const securityContext = { runAsUser: 1000, fsGroup: 2000 }
  await apply(copied('64Mi'), scriptPod('writer', script, { mounts, volumes: [claimed('data')], securityContext }))
  await runs('writer')
  const [uid, volume] = [await field('pod/writer', '.metadata.uid'), await field('pvc/data', '.spec.volumeName')]
  mounted = join(server.dataDirectory, 'worker/kubelet/pods', uid, 'volumes/kubernetes.io~csi', volume, 'mount')
  await keepsWriting()
  expect(await inside('writer', 'stat -c %g /data/log')).toBe('2000\n')
})

test('a second pod reads a subPath, and fills an ephemeral volume up to its size', async () => {
  const volumes = [
    { name: 'data', persistentVolumeClaim: { claimName: 'data', readOnly: true } },
    { name: 'own', ephemeral: { volumeClaimTemplate: { spec: copied('32Mi').spec! } } },
  ]
  const mounts = [
    { name: 'data', mountPath: '/log', subPath: 'log' },
    { name: 'own', mountPath: '/own' },
  ]
  await apply(scriptPod('reader', 'sleep 3600', { mounts, volumes, terminationGracePeriodSeconds: 1 }))
  await runs('reader')
  expect(await inside('reader', 'test -s /log && touch /log 2>&1; true')).toContain('Read-only')
  expect(await inside('reader', 'dd if=/dev/zero of=/own/all bs=1M count=48 2>&1; true')).toMatch(/No space left/)
  await server.kubectl(['delete', 'pod', 'reader'])
})

test('the volume grows, and the metrics show the size of its filesystem', async () => {
  await apply(copied('128Mi'))
  await untilEqual('the PVC has grown', () => field('pvc/data', '.status.capacity.storage'), '128Mi')
  // Without CAP_SYS_RESOURCE, the pod restarts.
  await keepsWriting()
  restartsAfterGrowth = await restarts()
  await inside('writer', 'dd if=/dev/zero of=/data/big bs=1M count=100 conv=fsync')
  const metrics = await server.kubectl(['get', '--raw', '/api/v1/nodes/s1/proxy/metrics'])
  expect(metrics).toMatch(/^kubelet_volume_stats_capacity_bytes\{.*"data"\} 1[12]\d{7}$/m)
})

test('agent killed: the pod sees no error, and the next agent adopts the mounts', async () => {
  const before = [loopsBelow(images()), mountsBelow([images()])]
  await server.end('SIGKILL')
  await keepsWriting()
  await server.up()
  await keepsWriting()
  expect([loopsBelow(images()), mountsBelow([images()])]).toEqual(before)
  expect(await restarts()).toBe(restartsAfterGrowth)
})

test('host disk full: the pod sees no error, and continues when there is room', async () => {
  for (let round = 0; round < 10; round++) {
    await server.disk!.fill()
    await Bun.sleep(1000)
  }
  await server.disk!.free()
  await keepsWriting()
  await server.ready()
  expect(await restarts()).toBe(restartsAfterGrowth)
})

test('after a power cut, a missing image is an error, and the image has all flushed writes once it is back', async () => {
  const flushed = commits() - 1
  await server.powerOff()
  renameSync(images(), `${images()}-away`)
  await server.up()
  await until('the pod is told', async () =>
    /FailedMount.*data is missing/.test(await server.kubectl(['get', 'events'])),
  )
  expect(readdirSync(images())).toEqual([])
  await server.end('SIGTERM')
  renameSync(`${images()}-away`, images())
  await server.up()
  await until('the volume is mounted', () => commits() > 0)
  expect(commits()).toBeGreaterThanOrEqual(flushed)
  await keepsWriting()
})

test('uninstall releases the image, and deletes it only with --volumes', async () => {
  await server.end('SIGTERM')
  expect(await server.uninstall('--data')).toContain(images())
  await untilEqual('the loop devices are detached', async () => loopsBelow(images()), [])
  expect(mountsBelow([server.dataDirectory])).toEqual([])
  expect(readdirSync(images())).toHaveLength(1)
  await server.uninstall('--data', '--volumes')
  expect(existsSync(images())).toBe(false)
})
