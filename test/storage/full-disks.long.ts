/** Two servers with default settings and small disks, which a database's sparse volume outgrows. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import { claim, claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'
import { create, logged, volumesOf } from './copied-volumes.ts'
import { countingScript, databaseSet } from './databases.ts'

setDefaultTimeout(900_000)
let cluster: SiteCluster
let first: Server

beforeAll(async () => {
  cluster = await SiteCluster.open('full-disks', { nodes: 2, perSite: 2, diskMb: 1500 })
  await cluster.start()
  first = cluster.servers[0]!
  await eventually('new PVCs are mirrored', async () =>
    (await first.kubectl(['get', 'sc'])).includes('protected (default)'),
  )
})
afterAll(() => cluster?.close())

const eventually = (what: string, holds: () => Promise<boolean>): Promise<void> =>
  until(what, () => Bun.sleep(1000).then(holds), 150_000)
const volumeOf = async (pvc: string) => (await volumesOf(first)).find(({ spec }) => spec.claim.name === pvc)
const primaryOf = async (pvc: string): Promise<Server> => {
  const { primary } = (await volumeOf(pvc))!.status
  return cluster.servers.find(({ name }) => name === primary)!
}
const untilCurrent = (pvc: string): Promise<void> =>
  eventually('the mirror is current', async () => (await volumeOf(pvc))?.status.mirror?.state === 'current')
const warns = async (server: Server, code: string): Promise<boolean> =>
  JSON.stringify(await server.status()).includes(code)
const podState = (): Promise<string> =>
  first.kubectl(['get', 'pod/db-0', '-o', 'jsonpath={.metadata.uid} {.status.phase} {..restartCount}'])
const lastCommit = async (): Promise<number> =>
  Number([...(await first.kubectl(['logs', 'db-0'])).matchAll(/^committed (\d+)$/gm)].at(-1)![1])
const inDatabase = (script: string): Promise<string> => first.kubectl(['exec', 'db-0', '--', 'sh', '-c', script])
const database = () => databaseSet('db', countingScript) as { spec: { template: ReturnType<typeof scriptPod> } }
const ballastOf = ({ dataDirectory }: Server): string => join(dataDirectory, 'other-data')

/** Other data takes the disk, except for this share. */
async function leaveFree(server: Server, share: number): Promise<void> {
  rmSync(ballastOf(server), { force: true })
  const { bavail, blocks, bsize } = statfsSync(server.dataDirectory)
  await output(['fallocate', '--length', String(Math.floor(bavail - blocks * share) * bsize), ballastOf(server)])
}

/** Adds a megabyte of rows at a time, until the file `/tmp/enough` exists. */
const growth = `psql() { /usr/lib/postgresql/*/bin/psql -h /tmp -d postgres -qc "$1"; }
  psql 'create table if not exists bulk(text text)'
  until [ -e /tmp/enough ]; do
    psql 'insert into bulk select repeat(md5(random()::text), 30) from generate_series(1, 1000)'; usleep 200000
  done`

test('a volume that is larger than the disks starts, and health warns before they are full', async () => {
  const set = database()
  const command = ['dd', 'if=/dev/urandom', 'of=/data/alive', 'count=1', 'conv=fsync']
  set.spec.template.spec!.containers[0]!.livenessProbe = { exec: { command }, periodSeconds: 5, timeoutSeconds: 5 }
  const mounts = [{ name: 'old', mountPath: '/data' }]
  const script = 'dd if=/dev/urandom of=/data/orders bs=1M count=30 conv=fsync && echo written'
  const writer = scriptPod('old', script, { mounts, volumes: [claimed('old')], restartPolicy: 'Never' })
  await create(first, claim('db', { resources: { requests: { storage: '20Gi' } } }), set, claim('old'), writer)
  await logged(first, 'db-0', /committed 3/)
  await logged(first, 'old', /written/)
  for (const pvc of ['db', 'old']) await untilCurrent(pvc)
  await first.kubectl(['delete', 'pod/old', 'pvc/old'])
  for (const server of cluster.servers) await leaveFree(server, 0.12)
  for (const server of cluster.servers) await eventually('it warns', () => warns(server, 'volumes-outgrow-disk'))
})

test('both disks fill: the database waits, and resumes unaided with all its rows', async () => {
  const [before, primary] = [await podState(), await primaryOf('db')]
  // The standby fills first, so the primary needs quorum on nearly full disks.
  await leaveFree(cluster.servers.find((server) => server !== primary)!, 0.09)
  await inDatabase(`(${growth}) >/dev/null 2>&1 &`)
  await eventually('writes wait', () => warns(primary, 'volume-writes-wait'))
  expect((await volumeOf('db'))!.status.mirror?.state).toBe('outdated')
  // Longer than the liveness probe and two checks of the eviction manager need.
  await Bun.sleep(30_000)
  const waitingAt = await lastCommit()
  await first.kubectl(['create', 'configmap', 'still-writable'])
  await inDatabase('touch /tmp/enough')

  for (const server of cluster.servers) rmSync(ballastOf(server))
  await eventually('the database commits', async () => (await lastCommit()) > waitingAt + 5)
  await untilCurrent('db')
  expect(await podState()).toBe(before)
  expect(await volumeOf('old')).toMatchObject({ status: { trashedAt: expect.any(String) } })
})

test('a pod that waits for space can be deleted, and its successor finds every row', async () => {
  const primary = await primaryOf('db')
  await inDatabase(`rm /tmp/enough; (${growth}) >/dev/null 2>&1 &`)
  await leaveFree(primary, 0.025)
  await eventually('writes wait', () => warns(primary, 'volume-writes-wait'))
  const committed = await lastCommit()
  await first.kubectl(['delete', 'statefulset/db', '--cascade=orphan'])
  await first.kubectl(['delete', 'pod/db-0', '--grace-period=2', '--timeout=120s'], { timeoutMs: 150_000 })
  await first.ask('volumes', 'purge', 'default/old')
  await eventually('the trash is purged', async () => (await volumeOf('old')) === undefined)

  rmSync(ballastOf(primary))
  await create(first, database())
  const [, postgres, sqlite] = await logged(first, 'db-0', /found ([1-9]\d*) (\d+)/)
  expect(Math.min(Number(postgres), Number(sqlite))).toBeGreaterThanOrEqual(committed)
  await untilCurrent('db')
})

test('a volume that has filled both disks itself is freed as health says', async () => {
  const primary = await primaryOf('db')
  for (const server of cluster.servers) await leaveFree(server, 0.15)
  await inDatabase(
    'for n in $(seq 20); do dd if=/dev/urandom of=/data/dump$n bs=1M count=20 conv=fsync; done >/dev/null 2>&1 &',
  )
  await eventually('writes wait', () => warns(primary, 'volume-writes-wait'))
  const [, folder] = /delete them as root in ([^"]+)/.exec(JSON.stringify(await primary.status()))!
  await first.kubectl(['scale', 'statefulset/db', '--replicas=0'])
  await first.kubectl(['delete', 'pod/db-0', '--grace-period=2', '--timeout=120s'], { timeoutMs: 150_000 })
  await eventually(
    'the volume is mounted again',
    async () => !(await warns(primary, 'volume-writes-wait')) && existsSync(folder!),
  )
  await output(['sh', '-c', 'rm "$0"/dump*', folder!])
  const hasRoom = ({ dataDirectory }: Server): boolean =>
    statfsSync(dataDirectory).bavail > 0.1 * statfsSync(dataDirectory).blocks
  await eventually('both disks have room', async () => cluster.servers.every(hasRoom))
  await untilCurrent('db')
})
