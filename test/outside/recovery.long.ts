/**
 * PostgreSQL goes through the procedures of docs/tasks/recovery.md, one after the other, with S3 as the destination in the cluster's
 * settings. After each, it must pass its checks and have exactly the orders that the page promises. Nobody takes a snapshot by hand.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Listing } from '../../agent/feature/backup/shared/snapshots.ts'
import { Lab } from '../lab/lab.ts'
import { claim, manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { databaseSet, postgresShell } from '../storage/databases.ts'
import { type Destination, OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'

setDefaultTimeout(900_000)
let lab: Lab
let outside: OutsideHost
let bucket: Destination
let recoveryKey: string[]
const servers: Record<string, Server> = {}
/** The server on which the administrator works. */
let admin: Server
let hasFailed = false

const skein = (command: string, ...more: string[]) => admin.ask(...command.split(' '), ...more)
const kubectl = (command: string) => admin.kubectl(command.split(' '))
const apply = (...objects: object[]) =>
  admin.kubectl(['apply', '--validate=false', '-f', '-'], { stdin: manifest(...objects) })
const inPod = (script: string) =>
  admin.kubectl(['exec', 'db-0', '--', 'sh', '-ec', `${postgresShell()}test -e /tmp/up; ${script}`], {
    timeoutMs: 300_000,
  })

/** Repeats a step that needs a controller or another node to be ready. */
async function eventually<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  let last: { value: T } | { error: unknown } = { error: 'no attempt' }
  const succeeds = async () => {
    last = await attempt().then(
      (value) => ({ value }),
      (error) => ({ error }),
    )
    if ('error' in last) await Bun.sleep(2000)
    return 'value' in last
  }
  await until(what, succeeds, 300_000).catch(async ({ message }) => {
    const state = await Promise.all(
      [skein('status'), skein('volumes list'), kubectl('describe pods')].map((one) => one.catch(String)),
    )
    throw new Error([message, 'error' in last && last.error, ...state, await admin.logTail()].join('\n'))
  })
  return (last as unknown as { value: T }).value
}

const sell = (order: string) =>
  inPod(`pgbench -n -t 20 >/dev/null; psql -qc "insert into orders(name) values ('${order}')"`)

async function expectOrders(orders: string): Promise<void> {
  await eventually('PostgreSQL runs', () => inPod('pg_isready'))
  const report = await inPod(`pg_amcheck --install-missing --heapallindexed -t 'pgbench*' -t orders
    psql -Atc 'select sum(delta) = (select sum(abalance) from pgbench_accounts) from pgbench_history'
    psql -Atc "select string_agg(name, ' ' order by id) from orders"`)
  expect(report).toBe(`t\n${orders}\n`)
}

async function addServer(name: string): Promise<Server> {
  const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
  servers[name] = await lab.publicServer(name, Object.keys(servers).length + 1, equipment)
  return servers[name]
}

async function copyIsCurrent(): Promise<void> {
  // The class copies every 5 s, and a status from before the last write would prove nothing.
  await Bun.sleep(15_000)
  await eventually('the copy is current', async () => expect(await skein('volumes list')).toContain('current'))
}

/** Waits until the bucket has a snapshot of the cluster's present nodes and volumes. */
async function snapshotFollows(sinceMs: number): Promise<void> {
  await eventually('a snapshot follows the change', async () => {
    const { snapshots }: Listing = JSON.parse(await skein('backup list --output json'))
    expect(Date.parse(snapshots[0]!.taken)).toBeGreaterThan(sinceMs)
    expect(snapshots[0]!.destinations).toEqual([bucket.url])
  })
}

async function restoreCluster(server: Server): Promise<void> {
  admin = server
  const access = ['--snapshots-credentials', outside.path('credentials')]
  await skein(`snapshot restore ${bucket.url} --take-over --name ${server.name}`, ...recoveryKey, ...access)
  await server.up()
}

/** Each procedure starts from the result of the one before. */
function procedure(title: string, steps: () => Promise<void>): void {
  test(title, async () => {
    if (hasFailed) throw new Error('an earlier procedure has failed')
    hasFailed = true
    await steps()
    hasFailed = false
  })
}

beforeAll(async () => {
  lab = await Lab.forTest('recov')
  outside = await OutsideHost.open(lab, ['postgresql'])
  bucket = await serveS3(outside)
  recoveryKey = ['--recovery-key-file', outside.path('recovery-key')]
  admin = await addServer('s1')
  await admin.up(recoveryKey)
  await (await addServer('s2')).up(['--join', await admin.token()])
})
afterAll(async () => {
  await outside?.close()
  await lab?.close()
})

procedure('kubectl sets the destination, and the database is backed up', async () => {
  const secret = 'create secret generic skein-backup-s3 --type skein.local/backup-destination --from-env-file'
  await kubectl(`-n kube-system ${secret} ${outside.write('credentials', bucket.credentials)}`)
  const data = { destinations: `${bucket.url} secret=skein-backup-s3`, keep: '10', volumes: 'true' }
  await apply({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'skein-backup', namespace: 'kube-system' },
    data,
  })
  const asEdge = '--as system:node:till --as-group system:nodes --as-group skein:edge-nodes'
  await expect(kubectl(`auth can-i get secret/skein-backup-s3 -n kube-system ${asEdge}`)).rejects.toThrow()
  await kubectl('cordon s1')
  const script = `${postgresShell()}INITDB=--no-sync; trap 'pg_ctl stop -s -m fast; exit' TERM
    serve -c max_wal_size=32MB -c min_wal_size=32MB && touch /tmp/up; while sleep 1; do :; done`
  const set = databaseSet('db', script) as { spec: { template: { metadata: object } } }
  Object.assign(set.spec.template.metadata, { annotations: { 'skein.local/backup-freeze': '2m' } })
  await apply(claim('db'), set)
  await eventually('PostgreSQL runs', () => inPod('pg_isready'))
  await inPod(`pgbench -iq 2>/dev/null; psql -qc 'create table orders(id serial primary key, name text)'`)
  await sell('a')
  expect(await skein('volumes backup')).toContain(bucket.url)
  await expectOrders('a')
})

procedure('a deleted PVC returns with the orders since the backup', async () => {
  await sell('b')
  await kubectl('delete statefulset/db pvc/db')
  await eventually('the PV is gone', async () => expect(await kubectl('get pv -o name')).toBe(''))
  await skein('undo --last --yes')
  await expectOrders('a b')
})

procedure('a dropped table returns from the backup', async () => {
  await skein('volumes backup')
  await inPod(`psql -qc 'drop table orders'`)
  await kubectl('scale statefulset db --replicas 0')
  await eventually('the pod is gone', async () => expect(await kubectl('get pods -o name')).toBe(''))
  await skein('volumes restore default/db --replace')
  await kubectl('scale statefulset db --replicas 1')
  await expectOrders('a b')
})

procedure('a node that has lost its log keeps its volume', async () => {
  await sell('c')
  const { s2 } = servers
  await s2!.powerOff()
  for (const folder of ['operations', 'view']) rmSync(join(s2!.dataDirectory, folder), { recursive: true })
  await s2!.up()
  await expectOrders('a b c')
})

procedure("a dead server's local volume returns from the backup", async () => {
  await skein('volumes backup')
  await sell('lost')
  await servers.s2!.powerOff()
  await skein('node remove s2 --drain --force --timeout 1s')
  await (await addServer('s3')).up(['--join', await admin.token()])
  await eventually('the volume is restored', () => skein('volumes restore --lost --node s3'))
  await expectOrders('a b c')
})

procedure('the survivor of a lost quorum goes on with the newest orders', async () => {
  await sell('d')
  await servers.s1!.powerOff()
  admin = servers.s3!
  await eventually('the recovery is accepted', () => skein('recover --from-this-node --cluster-name skein'))
  await admin.end('SIGTERM')
  const stoppedMs = Date.now()
  await admin.up()
  await skein('node remove s1 --drain --force --timeout 1s')
  await expectOrders('a b c d')
  await snapshotFollows(stoppedMs)
})

procedure('after the loss of all servers, the bucket and the recovery key suffice', async () => {
  await skein('volumes backup')
  await sell('lost')
  await admin.powerOff()
  await restoreCluster(await addServer('s4'))
  const awaited: { name: string }[] = JSON.parse(await skein('node list --awaited --output json'))
  for (const { name } of awaited) await skein(`node remove ${name} --drain --force --timeout 1s`)
  await skein('volumes restore --lost --node s4')
  await expectOrders('a b c d')
  await skein('backup verify')
  expect(await Bun.file(join(admin.directory, 'agent.log')).text()).not.toContain('hush')
})

procedure('the restored cluster waits for the copy, which is newer than the backup', async () => {
  await (await addServer('s5')).up(['--join', await admin.token()])
  await apply({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'fast' },
    provisioner: 'volumes.skein.local',
    volumeBindingMode: 'WaitForFirstConsumer',
    parameters: { mode: 'copied', every: '5s' },
  })
  await skein('volumes convert default/db --class fast')
  const convertedMs = Date.now()
  await expectOrders('a b c d')
  await skein('volumes backup')
  await sell('e')
  await copyIsCurrent()
  await snapshotFollows(convertedMs)
  await servers.s4!.powerOff()

  await restoreCluster(await addServer('s6'))
  await eventually('s5 is admitted', () => skein('node admit s5', ...recoveryKey))
  await eventually('s5 rejoins', async () => expect(await admin.nodeNames()).toContain('s5'))
  await eventually('the copy is promoted', () => skein('volumes promote default/db --yes'))
  await skein('node remove s4 --drain --force --timeout 1s')
  await expectOrders('a b c d e')
})
