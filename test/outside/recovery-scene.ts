/** The servers, the bucket and the database of recovery.long.ts. */
import { expect, test } from 'bun:test'
import type { Listing } from '../../agent/feature/data/backup/shared/snapshots.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { databaseSet, postgresShell } from '../storage/databases.ts'
import { type Destination, OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'

let lab: Lab
export let outside: OutsideHost
export let bucket: Destination
export let recoveryKey: string[]
export const servers: Record<string, Server> = {}
/** The server on which the administrator works. */
export let admin: Server
let hasFailed = false
/** The orders that the database must have. */
const kept: string[] = []

export function workOn(server: Server): void {
  admin = server
}

export const skein = (command: string, ...more: string[]) => admin.ask(...command.split(' '), ...more)
export const kubectl = (command: string) => admin.kubectl(command.split(' '))
export const apply = (...objects: object[]) =>
  admin.kubectl(['apply', '--validate=false', '-f', '-'], { stdin: manifest(...objects) })
export const inPod = (script: string, name = 'db') =>
  admin.kubectl(['exec', `${name}-0`, '--', 'sh', '-ec', `${postgresShell()}test -e /tmp/up; ${script}`], {
    timeoutMs: 300_000,
  })

/** Repeats a step that needs a controller or another node to be ready. */
export async function eventually<T>(what: string, attempt: () => Promise<T>): Promise<T> {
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

/** A StatefulSet with PostgreSQL on the PVC of this name. */
export function database(name: string): object {
  const script = `${postgresShell()}INITDB=--no-sync; trap 'pg_ctl stop -s -m fast; exit' TERM
    serve -c max_wal_size=32MB -c min_wal_size=32MB && touch /tmp/up; while sleep 1; do :; done`
  const set = databaseSet(name, script) as { spec: { template: { metadata: object; spec: object } } }
  Object.assign(set.spec.template.metadata, { annotations: { 'skein.local/backup-freeze': '2m' } })
  Object.assign(set.spec.template.spec, { tolerations: [{ key: 'skein.local/edge', operator: 'Exists' }] })
  return set
}

/** The next procedure must keep this order, unless it is `lost`. */
export async function sell(order = `order-${kept.length}`): Promise<void> {
  await inPod(`pgbench -n -t 20 >/dev/null; psql -qc "insert into orders(name) values ('${order}')"`)
  if (order !== 'lost') kept.push(order)
}

/** Runs a second PostgreSQL on another PVC, which also has these orders, and deletes both. */
export async function expectRescued(pvc: string, ...more: string[]): Promise<void> {
  await apply(database(pvc))
  await expectOrders(pvc, more)
  await kubectl(`delete statefulset/${pvc} pvc/${pvc}`)
}

export const warns = (server: Server, text: string) =>
  eventually(`${server.name} warns`, async () =>
    expect(JSON.stringify((await server.status())?.warnings)).toContain(text),
  )

export async function expectOrders(name = 'db', more: string[] = []): Promise<void> {
  await eventually('PostgreSQL runs', () => inPod('pg_isready', name))
  const report = await inPod(
    `pg_amcheck --install-missing --heapallindexed -t 'pgbench*' -t orders
    psql -Atc 'select sum(delta) = (select sum(abalance) from pgbench_accounts) from pgbench_history'
    psql -Atc "select string_agg(name, ' ' order by id) from orders"`,
    name,
  )
  expect(report).toBe(`t\n${[...kept, ...more].join(' ')}\n`)
}

export async function addServer(name: string): Promise<Server> {
  const equipment = { images: ['busybox'], flags: ['--dht', 'none'] }
  servers[name] = await lab.publicServer(name, Object.keys(servers).length + 1, equipment)
  return servers[name]
}

export async function copyIsCurrent(): Promise<void> {
  // The class copies every 5 s, and a status from before the last write would prove nothing.
  await Bun.sleep(15_000)
  await eventually('the copy is current', async () => expect(await skein('volumes list')).toContain('current'))
}

/** Waits until the bucket has a snapshot of the cluster's present nodes and volumes. */
export async function snapshotFollows(sinceMs: number): Promise<void> {
  await eventually('a snapshot follows the change', async () => {
    const { snapshots }: Listing = JSON.parse(await skein('backup list --output json'))
    expect(Date.parse(snapshots[0]!.taken)).toBeGreaterThan(sinceMs)
    expect(snapshots[0]!.destinations).toEqual([bucket.url])
  })
}

export async function restoreCluster(server: Server, from = bucket.url, key = recoveryKey): Promise<void> {
  admin = server
  const access = ['--snapshots-credentials', outside.path('credentials')]
  await skein(`backup restore ${from} --take-over --name ${server.name}`, ...key, ...access)
  await server.up()
}

/** Each procedure starts from the result of the one before. */
export function procedure(title: string, steps: () => Promise<void>): void {
  test(title, async () => {
    if (hasFailed) throw new Error('an earlier procedure has failed')
    hasFailed = true
    await steps()
    hasFailed = false
  })
}

export async function openScene(): Promise<void> {
  lab = await Lab.forTest('recov')
  outside = await OutsideHost.open(lab, ['postgresql'])
  bucket = await serveS3(outside)
  admin = await addServer('s1')
  await admin.up()
  recoveryKey = ['--recovery-key-file', outside.write('recovery-key', await admin.takeRecoveryKey())]
}

export async function closeScene(): Promise<void> {
  await outside?.close()
  await lab?.close()
}
