import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeImageArchive } from '../../../test/fixtures/images/archive.ts'
import { until } from '../../../test/lab/until.ts'
import { connectRuntime, containerdHeaders, type RuntimeConnection } from '../runtime/connection.ts'
import { readHostCapabilities } from '../runtime/host-capabilities.ts'
import { testOnNode } from '../test/namespace.ts'
import { stateDirectoryOf } from '../test/node.ts'
import { forever, isReady, shell, statusOf } from '../test/pod.ts'

testOnNode('volumes that are images', import.meta.path, { images: ['busybox'] }, (node) => {
  const name = 'skein.local/layers:1'
  /** Their folders together have longer names than mount(2) takes. */
  const layerCount = 50
  let connection: RuntimeConnection
  beforeAll(async () => {
    const layers = Array.from({ length: layerCount }, (_, i) => {
      const layer = join(node.directory, 'layers', String(i))
      mkdirSync(layer, { recursive: true })
      writeFileSync(join(layer, `own-${i}`), '')
      writeFileSync(join(layer, 'newest'), String(i))
      return layer
    })
    const archive = join(node.directory, 'layers.tar')
    writeImageArchive(archive, { name, layers, config: {} }, join(node.directory, 'layout'))
    await node.worker.importImages(archive)
    connection = connectRuntime(join(stateDirectoryOf(node.directory), 'containerd.sock'))
  })
  afterAll(() => connection.close())

  const snapshots = async () => {
    const keys: string[] = []
    for await (const { info } of connection.snapshots.list(
      { snapshotter: readHostCapabilities(node.directory).snapshotter },
      { headers: containerdHeaders },
    ))
      keys.push(...info.map((one) => one.name).filter((key) => key.startsWith('skein-volume/')))
    return keys
  }

  test('have all layers, outlive the agent and their image, and leave nothing', async () => {
    const look = 'ls /all | grep -c own-; cat /all/newest'
    const pod = await node.createPod('layered', {
      volumes: [{ name: 'all', image: { reference: name, pullPolicy: 'IfNotPresent' } }],
      containers: [shell(forever, { volumeMounts: [{ name: 'all', mountPath: '/all' }] })],
    })
    await node.podWhen('layered', isReady)
    const seen = `${layerCount}\n${layerCount - 1}`
    expect(await node.inside(pod, look)).toBe(seen)
    expect(await snapshots()).toEqual([`skein-volume/${pod.metadata!.uid}/all`])
    await connection.images.removeImage({ image: { image: name } })
    await node.worker.stop()
    await node.startWorker()
    await node.inside(pod, 'kill 1')
    await node.podWhen('layered', (found) => statusOf(found)?.restartCount === 1 && isReady(found))
    expect(await node.inside(pod, look)).toBe(seen)
    await node.remove('layered')
    await until('its layers are free', async () => (await snapshots()).length === 0)
  })
})
