/** Volumes and backups that the last release has written. The tests build on each other. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { volumeRollbackObstacle } from '../../agent/feature/data/volumes/mirror/from-drbd/rollback.ts'
import { snapshotApiVersion, snapshotGroup } from '../../agent/feature/data/volumes/snapshot/kinds.ts'
import { output } from '../lab/command.ts'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { WriterClient, writerNodePort, writerObjects } from '../lab/sites/two-volume-writer.ts'
import { until, untilEqual } from '../lab/until.ts'
import { append } from './appending-pod.ts'
import { create, imagesOn, logged, sizedClaim, volumesOf } from './copied-volumes.ts'

setDefaultTimeout(900_000)
let cluster: SiteCluster
let n1: Server
let n2: Server
let writer: WriterClient
const destination = () => join(n1.directory, 'backups')
const flags = () => ['--snapshots', destination()]
const key = () => ['--recovery-key-file', join(n1.directory, 'recovery-key')]
const get = (...args: string[]) => n1.kubectl(['get', ...args.slice(0, -1), '-o', `jsonpath={${args.at(-1)}}`])
const createIn = (namespace: string, ...objects: object[]) =>
  n1.kubectl(['-n', namespace, 'create', '--validate=false', '-f', '-'], { stdin: manifest(...objects) })
const volumeOf = async (namespace: string, pvc: string) => {
  const name = await get('-n', namespace, `pvc/${pvc}`, '.spec.volumeName')
  return (await volumesOf(n1)).find(({ metadata }) => metadata!.name === name)!
}
const podWith = (name: string, pvc: string, script: string, more = {}) =>
  scriptPod(name, script, { mounts: [{ name: pvc, mountPath: '/data' }], volumes: [claimed(pvc)], ...more })

/** Restores the namespace's VolumeSnapshot into a new PVC, and returns a file of that. */
async function fromSnapshot(namespace: string, name: string, file: string): Promise<string> {
  const dataSource = { apiGroup: snapshotGroup, kind: 'VolumeSnapshot', name: 'old' }
  const pvc = claim(name, { storageClassName: 'copied', resources: { requests: { storage: '32Mi' } }, dataSource })
  await createIn(namespace, pvc, podWith(name, name, `echo $(cat /data/${file})`, { restartPolicy: 'Never' }))
  await untilEqual(
    'the pod has ended',
    () => get('-n', namespace, `pod/${name}`, '.status.phase'),
    'Succeeded',
    240_000,
  )
  return (await n1.kubectl(['-n', namespace, 'logs', name])).trim()
}

beforeAll(async () => {
  cluster = await SiteCluster.open('vollast', {
    nodes: 2,
    perSite: 2,
    siteNames: ['shop'],
    executable: await releaseExecutable(),
  })
  ;[n1, n2] = cluster.servers as [Server, Server]
  await mkdir(destination())
  await n1.up([...flags(), ...key()])
  await n2.up(['--join', await n1.token()])
  await create(n1, sizedClaim('image', '32Mi'), sizedClaim('folder', '32Mi', 'local-path'))
  await append('a', 'image', n1)
  await append('b', 'image', n2)
  await append('x', 'folder', n2)
  await n1.ask('volumes', 'backup')
  await n1.ask('backup', 'save', join(n1.directory, 'snapshot'))
  await n1.kubectl(['create', 'namespace', 'retail'])
  await n1.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
  await n1.kubectl(['-n', 'retail', 'create', '--validate=false', '-f', '-'], { stdin: manifest(...writerObjects) })
  writer = new WriterClient(cluster.sites[0]!.uplink, `192.168.1.2:${writerNodePort}`)
  await writer.untilWritten(3)
  await n1.ask('volumes', 'definitions')
  await n1.kubectl(['-n', 'retail', 'exec', 'writer-0', '--', 'sh', '-c', 'echo old >/left/word; sync /left/word'])
  for (const [namespace, persistentVolumeClaimName] of Object.entries({ default: 'image', retail: 'left' })) {
    const spec = { source: { persistentVolumeClaimName } }
    await createIn(namespace, {
      apiVersion: snapshotApiVersion,
      kind: 'VolumeSnapshot',
      metadata: { name: 'old' },
      spec,
    })
    await untilEqual('it is ready', () => get('-n', namespace, 'volumesnapshot/old', '.status.readyToUse'), 'true')
  }
  await n1.kubectl(['-n', 'retail', 'exec', 'writer-0', '--', 'sh', '-c', 'echo new >/left/word; sync /left/word'])
}, 1_800_000)

afterAll(async () => {
  await writer?.[Symbol.asyncDispose]()
  await cluster?.close()
})

async function upgrade(server: Server, flags?: string[]): Promise<void> {
  await server.end('SIGKILL')
  await server.install(builtExecutable)
  await server.up(flags)
}

test('a volume replicates in both directions between the releases, and after the upgrade', async () => {
  await upgrade(n1, flags())
  expect(await append('c', 'image', n1)).toBe('a b c')
  expect(await append('d', 'image', n2)).toBe('a b c d')
  await upgrade(n2)
  expect(await append('e', 'image', n1)).toBe('a b c d e')
  expect(JSON.parse(await n1.ask('volumes', 'describe', 'default/image', '--output', 'json')).diverged).toEqual([])
})

test("the confirmation turns a pod's two protected copies into mirrors, with one restart and no lost write", async () => {
  const restarts = (): Promise<string> =>
    n1.kubectl(['-n', 'retail', 'get', 'pod/writer-0', '-o', 'jsonpath={.metadata.uid} {..restartCount}'])
  const mirrors = async (): Promise<(string | undefined)[]> =>
    (await volumesOf(n1)).flatMap(({ spec, status }) => (spec.prefersMirror ? [status.mirror?.state] : []))
  const [uid, count] = (await restarts()).split(' ')
  expect([count, await mirrors()]).toEqual(['0', [undefined, undefined]])
  await expect(n1.ask('volumes', 'convert', 'retail/left')).rejects.toThrow('skein upgrade confirm')
  expect(await n1.ask('upgrade', 'confirm', '--dry-run')).toContain('restart once the pods')
  await n1.ask('upgrade', 'confirm')
  await untilEqual('both mirrors are current', mirrors, ['current', 'current'], 300_000)
  await writer.untilWritten(3)
  expect(await writer.missing(writer.acknowledgedSince(0))).toEqual([])
  expect(await restarts()).toBe(`${uid} 1`)
})

test('the VolumeSnapshots restore after the upgrade', async () => {
  expect(await fromSnapshot('default', 'before', 'names')).toBe('a b')
  expect(await fromSnapshot('retail', 'before', 'word')).toBe('old')
})

test('protected volumes become ext4 under a writing pod, and keep their mirrors and backups', async () => {
  const old = await volumeOf('retail', 'left')
  await n1.ask('volumes', 'backup', 'retail/left')
  const primary = cluster.servers.find(({ name }) => name === old.status.primary)!
  const data = join(imagesOn(primary).find((top) => top.includes(old.metadata!.name!))!, 'data')
  await output(['sh', '-ec', `cd ${data}; btrfs subvolume create nested; echo inside >nested/word`])
  expect((await n1.skein(['health', '--output', 'json', '--data-dir', n1.dataDirectory])).stdout).toContain(
    'volume-on-btrfs',
  )
  // Eight clones take the room of one file on btrfs.
  const clones = 'head -c 4M /dev/urandom >nested/0; for n in 1 2 3 4 5 6 7; do cp --reflink nested/0 nested/$n; done'
  await output(['sh', '-ec', `cd ${data}; ${clones}`])
  const uid = await get('-n', 'retail', 'pod/writer-0', '.metadata.uid')
  await expect(n2.ask('volumes', 'convert', 'retail/left')).rejects.toThrow('give a larger --size')
  expect(await get('-n', 'retail', 'pod/writer-0', '.metadata.uid')).toBe(uid)

  for (const pvc of ['left', 'right']) {
    await n2.ask('volumes', 'convert', `retail/${pvc}`, '--size', '64Mi')
    const { spec, status } = await volumeOf('retail', pvc)
    expect([spec.filesystem, spec.policy, status.mirror?.state]).toEqual(['ext4', old.spec.policy, 'current'])
    await writer.untilWritten(3)
  }
  await n1.kubectl(['drain', primary.name, '--pod-selector', 'app=writer'])
  await writer.untilWritten(3)
  await n1.kubectl(['uncordon', primary.name])
  await writer[Symbol.asyncDispose]()
  expect(await writer.missing(writer.acknowledgedSince(0))).toEqual([])
  expect(await n1.kubectl(['-n', 'retail', 'exec', 'writer-0', '--', 'cat', '/left/nested/word'])).toBe('inside\n')
  expect(await get('-n', 'retail', 'pvc/left', '.status.capacity.storage')).toBe('64Mi')
  expect(await get(`volumes.skein.local/${old.metadata!.name}`, '.status.trashedAt')).not.toBe('')
  await n1.ask('volumes', 'restore', 'retail/left', '--to', 'from-backup')
  await n1.ask('volumes', 'backup', 'retail/left')
})

test('a conversion ends with a promotion, and survives the death of its agent', async () => {
  /** Starts a conversion on n2 that waits behind its fence for a pod that ignores SIGTERM. */
  async function holdAtFence(name: string): Promise<void> {
    const script = `trap 'echo ${name} >>/data/names; sync /data/names' TERM; echo up; while :; do sleep 1; done`
    await create(n1, podWith(name, 'image', script, { nodeSelector: { 'kubernetes.io/hostname': n2.name } }))
    await logged(n1, name, /up\n/)
    await n1.kubectl(['delete', 'pod', name, '--grace-period=600', '--wait=false'])
    n2.ask('volumes', 'convert', 'default/image').catch(String)
    const stage = async () => (await volumeOf('default', 'image')).status.conversion?.stage
    await untilEqual('the fence is up', stage, 'stopping')
  }
  await holdAtFence('lost')
  await n2.powerOff()
  await n1.ask('volumes', 'promote', 'default/image', '--force', '--yes')
  await n1.kubectl(['delete', 'pod/lost', '--force', '--ignore-not-found'])
  const names = await append('g', 'image', n1)
  await n2.up()
  const isNew = ({ spec }: Awaited<ReturnType<typeof volumeOf>>) => spec.claim.name === 'image' && spec.filesystem
  await until('the new volume is gone', async () => !(await volumesOf(n1)).some(isNew))
  expect(await append('h', 'image', n2)).toBe(`${names} h`)
  const { diverged } = JSON.parse(await n1.ask('volumes', 'describe', 'default/image', '--output', 'json'))
  for (const { snapshot } of diverged) {
    await expect(n1.ask('volumes', 'convert', 'default/image')).rejects.toThrow('has a diverged version')
    await n1.ask('volumes', 'purge', 'default/image', '--diverged', snapshot, '--yes')
  }

  await holdAtFence('slow')
  await n2.end('SIGKILL')
  await n2.up()
  await n1.kubectl(['delete', 'pod/slow', '--grace-period=1'])
  await n1.ask('volumes', 'convert', 'default/image')
  expect((await volumeOf('default', 'image')).spec.filesystem).toBe('ext4')
  expect(await append('i', 'image', n1)).toMatch(new RegExp(`^${names} h( slow)+ i$`))
})

test('the VolumeSnapshots restore after the conversion, and the last release cannot return', async () => {
  expect(await fromSnapshot('default', 'after', 'names')).toBe('a b')
  expect(await fromSnapshot('retail', 'after', 'word')).toBe('old')
  await expect(n1.ask('upgrade', 'rollback')).rejects.toThrow()
  expect(await volumeRollbackObstacle(join(n1.dataDirectory, 'worker/storage/.images'))).toContain('default/image')
})

test('the snapshot and the backups restore after the loss of all disks', async () => {
  for (const server of [n2, n1]) await server.powerOff()
  await n1.uninstall('--state')
  await rm(join(n1.dataDirectory, 'worker/storage'), { recursive: true })
  await n1.ask('backup', 'restore', join(n1.directory, 'snapshot'), '--name', n1.name, ...key())
  await n1.up(flags())
  await n1.ask('node', 'remove', n2.name, '--drain', '--force', '--timeout', '1s')
  await n1.ask('backup', 'verify')
  await n1.ask('volumes', 'restore', '--lost', '--node', n1.name)
  expect([await append('f', 'image', n1), await append('y', 'folder', n1)]).toEqual(['a b f', 'x y'])
})
