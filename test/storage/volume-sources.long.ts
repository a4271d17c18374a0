/** Snapshots, clones, conversion and backups of `copied` volumes on real agents, under PostgreSQL and SQLite. */
import { afterEach, expect, test } from 'bun:test'
import { cpSync, existsSync, mkdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Outcome } from '../../agent/feature/data/backup/volume/model/rpc.ts'
import { snapshotApiVersion, snapshotGroup } from '../../agent/feature/data/volumes/snapshot/kinds.ts'
import { fenceOf } from '../../agent/worker/volume/local-path/conversion.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { OutsideHost } from '../outside/outside-host.ts'
import { create, imagesOn, logged, sizedClaim, volumesOf } from './copied-volumes.ts'
import { countingScript, databaseSet } from './databases.ts'
import { snapshotsOn } from './stored-snapshots.ts'

let lab: Lab
let outside: OutsideHost | undefined

afterEach(async () => {
  await outside?.close()
  await lab.close()
}, 300_000)

const newServer = (number: number) =>
  lab.publicServer(`s${number}`, number, { images: ['busybox'], flags: ['--dht', 'none'] })
const get = (server: Server, object: string, path: string) =>
  server.kubectl(['get', object, '-o', `jsonpath={${path}}`])
const found = async (server: Server, pod: string) =>
  Math.min(...(await logged(server, pod, /found ([1-9]\d*) (\d+)/)).slice(1).map(Number))
const committed = async (server: Server) => Number((await logged(server, 'db-0', /committed (\d+)\n$/))[1])
const backUp = async (server: Server): Promise<Required<NonNullable<Outcome['backup']>>> =>
  JSON.parse(await server.ask('volumes', 'backup', 'default/db', '--output', 'json')).volumes[0].backup

async function refusal(server: Server, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await server.skein(['volumes', ...args, '--data-dir', server.dataDirectory])
  expect(exitCode).not.toBe(0)
  return stdout + stderr
}

async function up(server: Server, ...flags: string[]): Promise<Server> {
  await server.start(flags)
  await server.ready()
  await server.writeKubeconfig()
  return server
}

function podOn(node: string, name: string, script = 'echo word $(cat /data/word)'): object {
  return scriptPod(name, `${script}; exec sleep 3600`, {
    mounts: [{ name, mountPath: '/data' }],
    volumes: [claimed(name)],
    nodeSelector: { 'kubernetes.io/hostname': node },
    terminationGracePeriodSeconds: 1,
  })
}

/** A first server with a backup destination, and both databases on the PVC `db`. */
async function startDatabases(name: string, size: string, storageClass: string) {
  lab = await Lab.forTest(name)
  outside = await OutsideHost.open(lab, ['sqlite3', 'postgresql'])
  const [destination, key] = [outside.path('usb'), ['--recovery-key-file', outside.path('recovery-key')]]
  mkdirSync(destination)
  const s1 = await up(await newServer(1), ...key, '--snapshots', destination)
  await create(s1, sizedClaim('db', size, storageClass), databaseSet('db', countingScript))
  await committed(s1)
  return { s1, s2: await up(await newServer(2), '--join', await s1.token()), destination, key }
}

test('snapshots, clones and diverged versions become new PVCs on any node', async () => {
  lab = await Lab.forTest('vsnap')
  const s1 = await up(await newServer(1))
  const s2 = await up(await newServer(2), '--join', await s1.token())
  const write = (word: string) =>
    s1.kubectl(['exec', 'data', '--', 'sh', '-c', `echo ${word} >/data/word; sync /data/word`])
  const copyOf = (name: string, source: object) =>
    claim(name, { storageClassName: 'copied', resources: { requests: { storage: '64Mi' } }, ...source })
  await s2.ask('volumes', 'definitions')
  await create(
    s1,
    sizedClaim('data', '64Mi'),
    podOn('s2', 'data', 'head -c 20000000 /dev/urandom >/data/bulk; echo up'),
  )
  await logged(s1, 'data', /up\n/)
  await write('first')
  const spec = { source: { persistentVolumeClaimName: 'data' } }
  await create(s1, { apiVersion: snapshotApiVersion, kind: 'VolumeSnapshot', metadata: { name: 'first' }, spec })
  await untilEqual('the snapshot is ready', () => get(s1, 'volumesnapshot/first', '.status.readyToUse'), 'true')
  for (const dataSource of [
    { kind: 'PersistentVolumeClaim', name: 'data' },
    { apiGroup: snapshotGroup, kind: 'VolumeSnapshot', name: 'first' },
  ])
    expect(await create(s1, claim('empty', { dataSource, storageClassName: 'local-path' })).catch(String)).toContain(
      'cannot copy a data source',
    )
  await write('second')
  await create(
    s1,
    copyOf('clone', { dataSourceRef: { kind: 'PersistentVolumeClaim', name: 'data' } }),
    podOn('s1', 'clone'),
  )
  await logged(s1, 'clone', /word second/)

  await until('the copy has the snapshot', async () => (await snapshotsOn(s1, /^user-/)).length === 1)
  await write('third')
  await s2.powerOff()
  await s1.ask('volumes', 'promote', 'default/data', '--yes', '--force')
  await up(s2)
  await until('the former primary keeps its version', async () => (await snapshotsOn(s2, /^diverged/)).length === 1)
  const [version = ''] = await snapshotsOn(s2, /^diverged/)
  expect(await refusal(s1, 'clone', 'default/data', '--to', 'lost', '--diverged', 'other')).toContain(`s2/${version}`)
  await s1.ask('volumes', 'clone', 'default/data', '--to', 'lost', '--diverged', version)
  await create(s1, podOn('s1', 'lost'))
  await logged(s1, 'lost', /word third/)

  await s1.kubectl(['delete', '--ignore-not-found', 'pod/data', 'pvc/data'])
  await until('the volume is in the trash', async () => (await volumesOf(s1)).some(({ status }) => status.trashedAt))
  const source = `volumes.skein.local/${(await volumesOf(s1)).find(({ status }) => status.trashedAt)!.metadata!.name}`
  await s1.kubectl(['patch', source, '--type=merge', '-p', '{"status":{"trashedAt":"2001-01-01T00:00:00Z"}}'])
  await create(
    s1,
    copyOf('old', { dataSource: { apiGroup: snapshotGroup, kind: 'VolumeSnapshot', name: 'first' } }),
    podOn('s2', 'old'),
  )
  await logged(s1, 'old', /word first/)
  await s1.kubectl(['delete', 'volumesnapshot/first'])
  await until(
    'no snapshot is left',
    async () => (await Promise.all([s1, s2].map((server) => snapshotsOn(server, /^(user|temp)-/)))).flat().length === 0,
  )
}, 900_000)

test('a conversion survives a cancellation and a power cut, and keeps every commit and the backups', async () => {
  const { s1, s2, destination } = await startDatabases('vconv', '20Mi', 'local-path')
  const folder = await get(s1, 'pv', '..local.path')
  const fill =
    'head -c 30000000 /dev/urandom >bulk; ln bulk link; chown 70:71 bulk; chmod 2640 bulk; truncate -s 300M sparse'
  await output(['sh', '-ec', `cd ${folder}; ${fill}; sync bulk sparse`])
  const [uid, first] = [await get(s1, 'pvc/db', '.metadata.uid'), await backUp(s1)]
  expect(await refusal(s2, 'convert', 'default/db', '--class', 'copied', '--size', '20Mi')).toContain(
    'too much for a volume of 20Mi',
  )
  expect(await refusal(s2, 'convert', 'default/db', '--class', 'local-path')).toContain('expected copied')
  const convert = ['convert', 'default/db', '--class', 'copied', '--size', '200Mi']

  // A pod that is slow to stop holds each attempt behind the fence.
  for (const interrupt of [() => s2.ask('volumes', 'convert', 'default/db', '--cancel'), () => s1.powerOff()]) {
    await committed(s1)
    await create(s1, { ...podOn('s1', 'db', 'echo up'), metadata: { name: 'bare' } })
    await logged(s1, 'bare', /up\n/)
    expect(await refusal(s1, ...convert)).toContain('no controller')
    await s1.kubectl(['delete', 'pod/bare', '--grace-period=600', '--wait=false'])
    const attempt = refusal(s1, ...convert)
    await until('the fence is up', () => existsSync(fenceOf(folder)))
    await interrupt()
    await attempt
    if (!(await s1.status())) await up(s1, '--snapshots', destination)
    await s1.kubectl(['delete', 'pod/bare', '--grace-period=1', '--ignore-not-found'])
  }
  for (let round = 0; round < 2; round++) expect(await s2.ask('volumes', ...convert)).toContain('is ready')

  await until('the folder is in the trash', () => !existsSync(fenceOf(folder)))
  const name = await get(s1, 'pvc/db', '.spec.volumeName')
  await s1.ask('volumes', 'undelete', `${name}-local`, '--pvc', 'default/old')
  await create(s1, databaseSet('old', countingScript))
  expect(await found(s1, 'db-0')).toBe(await found(s1, 'old-0'))
  expect(await get(s1, 'pvc/db', '.metadata.uid')).toBe(uid)
  const data = join(imagesOn(s1)[0]!, 'data')
  expect(statSync(join(data, 'link'))).toMatchObject({ uid: 70, gid: 71, nlink: 2, mode: 0o102640 })
  expect(statSync(join(data, 'sparse')).blocks).toBe(0)

  await s1.kubectl(['patch', 'pvc/db', '-p', '{"spec":{"resources":{"requests":{"storage":"300Mi"}}}}'])
  await untilEqual('the PVC has grown', () => get(s1, 'pvc/db', '.status.capacity.storage'), '300Mi')
  expect((await backUp(s1)).uploadedBytes).toBeLessThan(first.uploadedBytes / 5)

  // Without an interruption, the databases write during every pass but the last.
  const untilStopped = s1.kubectl(['logs', '--follow', '--timestamps', 'old-0'], { timeoutMs: 300_000 })
  console.log(await s1.ask('volumes', ...convert.with(1, 'default/old')))
  const [, stoppedAt = '', last] = /(\S+) committed (\d+)\n$/.exec(await untilStopped)!
  expect(await found(s1, 'old-0')).toBeGreaterThanOrEqual(Number(last))
  const [, resumedAt = ''] = await logged(s1, 'old-0', /(\S+) committed/)
  console.log(`no commit for ${(Date.parse(resumedAt) - Date.parse(stoppedAt)) / 1000} s`)
}, 1200_000)

test('backups follow the primary, and survive the loss of all servers', async () => {
  const { s1, s2, destination, key } = await startDatabases('vlost', '200Mi', 'copied')
  const hooks = ['skein.local/pre-backup=echo before >/data/word', 'skein.local/post-backup=echo after >/data/word']
  await s1.kubectl(['annotate', 'pod/db-0', ...hooks])
  const first = await backUp(s1)
  expect(first).toMatchObject({ consistency: 'consistent', frozenMs: 0 })
  expect(await s1.kubectl(['exec', 'db-0', '--', 'cat', '/data/word'])).toBe('after\n')
  await s1.kubectl(['drain', 's1', '--ignore-daemonsets'])
  await found(s1, 'db-0')
  const acknowledged = await committed(s1)
  expect((await backUp(s1)).uploadedBytes).toBeLessThan(first.uploadedBytes / 2)
  expect(await refusal(s1, 'restore', 'default/db')).toContain('not lost')
  const logs = `/var/log/pods/default_db-0_${await get(s1, 'pod/db-0', '.metadata.uid')}`
  await s1.ask('backup', 'take')
  await Promise.all([s1.powerOff(), s2.powerOff()])
  // The lab's servers share /var/log, where the restored pod would continue its old log.
  rmSync(logs, { recursive: true })

  // The last server has the primary's name, so its volume is restored automatically once the other holder is given up.
  for (const [number, name] of [
    [3, 's3'],
    [4, 's2'],
  ] as const) {
    const server = await newServer(number)
    const own = `${destination}-${number}`
    cpSync(destination, own, { recursive: true })
    await server.ask('backup', 'restore', own, '--name', name, ...key)
    await up(server, '--name', name, '--snapshots', own)
    for (const lost of name === 's3' ? ['s1', 's2'] : ['s1'])
      await server.ask('node', 'remove', lost, '--drain', '--force')
    if (name === 's3') await server.ask('volumes', 'restore', '--lost', '--rate', '2M')
    expect(await found(server, 'db-0')).toBeGreaterThanOrEqual(acknowledged)
    const storageClass = name === 's3' ? 'local-path' : 'copied'
    await server.ask('volumes', 'restore', 'default/db', '--as-of', first.time, '--to', 'old', '--class', storageClass)
    await create(server, podOn(name, 'old', 'echo $(cat /data/word) $(stat -c %a /data) $(ls -A /data)'))
    await logged(server, 'old', /before 777 db /)
    await server.powerOff()
  }
}, 1200_000)
