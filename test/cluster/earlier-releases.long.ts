/** Each release's own executable writes a cluster and a backup, and the current one opens both. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import releases from '../../scripts/releases.json'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'

setDefaultTimeout(300_000)

const equipment = { flags: ['--dht', 'none'], images: ['busybox'] }
const object = (kind: string, name: string, fields: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
})
const application = manifest(
  object('ConfigMap', 'settings', { data: { greeting: 'grüß\ndich' }, binaryData: { bytes: 'AP8=' } }),
  object('Secret', 'password', { stringData: { value: 'sesame' } }),
  object('Service', 'till', { spec: { ports: [{ port: 80 }] } }),
  claim('data'),
  scriptPod('till', 'test -s /data/id || cat /proc/sys/kernel/random/uuid >/data/id; sleep 86400', {
    terminationGracePeriodSeconds: 0,
    volumes: [claimed('data')],
    mounts: [{ name: 'data', mountPath: '/data' }],
    written: '/data/id',
  }),
)

async function objectsOf(server: Server) {
  const names = ['configmap/settings', 'secret/password', 'service/till', 'pvc/data']
  const { items } = JSON.parse(await server.kubectl(['get', ...names, '--output', 'json']))
  return items.map(({ metadata, data, binaryData, spec }: Record<string, { uid?: string }>) => ({
    uid: metadata!.uid,
    data,
    binaryData,
    spec,
  }))
}

async function volumeOf(server: Server) {
  await server.kubectl(['wait', '--for=condition=Ready', 'pod/till', '--timeout=120s'])
  return server.kubectl(['exec', 'till', '--', 'cat', '/data/id'])
}

describe.each(releases.map(({ version }) => version))('release %s', (version) => {
  let lab: Lab
  let server: Server
  let objects: unknown[]
  let volume: string
  const file = (name: string) => join(server.directory, name)

  beforeAll(async () => {
    lab = await Lab.forTest('earlier')
    server = await lab.server('old', { ...equipment, executable: await releaseExecutable(version) })
    await server.up(['--recovery-key-file', file('recovery-key')])
    await server.kubectl(['apply', '-f', '-'], { stdin: application })
    volume = await volumeOf(server)
    objects = await objectsOf(server)
    await server.ask('snapshot', 'save', file('backup'))
  }, 1_800_000)

  afterAll(() => lab?.close())

  test('its cluster opens with the objects, the volume and the kubeconfig, and takes writes', async () => {
    await server.end('SIGTERM')
    await rm(server.executable)
    await copyFile(builtExecutable, server.executable)
    await server.start()
    await server.ready()
    expect(await objectsOf(server)).toEqual(objects)
    expect(await volumeOf(server)).toBe(volume)
    await server.kubectl(['create', 'configmap', 'later'])
  })

  test('its backup restores on a new server, which accepts the old kubeconfig and takes writes', async () => {
    const restore = ['backup', 'restore', file('backup'), '--recovery-key-file', file('recovery-key')]
    const restored = await lab.server('new', equipment)
    await restored.ask(...restore, '--name', restored.name)
    await restored.start()
    await restored.ready()
    await copyFile(server.kubeconfig, restored.kubeconfig)
    expect(await objectsOf(restored)).toEqual(objects)
    await restored.kubectl(['create', 'configmap', 'later'])
  })
})
