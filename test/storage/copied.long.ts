/** `copied` volumes under PostgreSQL and SQLite on real agents, with the default of one copy a minute. Each test prints its figures. */
import { afterEach, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { output } from '../lab/command.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster, type SiteClusterOptions } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'
import { create, imagesOn, logged, sizedClaim, storageClass, volumesOf } from './copied-volumes.ts'
import { countingScript, databaseSet } from './databases.ts'
import { hasCopyOf, snapshotsOn } from './stored-snapshots.ts'

let cluster: SiteCluster
afterEach(() => cluster.close(), 300_000)

const print = (figures: string) => console.log(`${figures}, load ${loadavg()[0]!.toFixed(1)}`)
const inPod = (server: Server, script: string) =>
  server.kubectl(['exec', 'db-0', '--', 'sh', '-c', script], { timeoutMs: 900_000 })
const divergedOn = (server: Server) => snapshotsOn(server, /^diverged/)

async function startDatabases(options: SiteClusterOptions, size: string, parameters: Record<string, string> = {}) {
  cluster = await SiteCluster.open('vols', { perSite: options.nodes, ...options })
  await cluster.start()
  for (const server of cluster.servers) await server.writeKubeconfig()
  const first = cluster.servers[0]!
  await create(
    first,
    storageClass('scene', parameters),
    sizedClaim('db', size, 'scene'),
    databaseSet('db', countingScript),
  )
  await logged(first, 'db-0', /committed 3/)
  const { status } = (await volumesOf(first))[0]!
  const named = (node: string | undefined) => cluster.servers.find(({ name }) => name === node)!
  return { primary: named(status.primary), copy: named(status.copies[0]) }
}

async function untilCopied(primary: Server, copy: Server, marker: string): Promise<void> {
  await inPod(primary, `touch /data/${marker}`)
  await cluster.until(`${copy.name} has ${marker}`, async () => hasCopyOf(copy, marker))
}

/** The time of each acknowledged row, by its number. */
const commitsIn = (logs: string) =>
  new Map([...logs.matchAll(/^(\S+) committed (\d+)$/gm)].map(([, time, row]) => [Number(row), Date.parse(time!)]))

/** Waits until a pod has checked databases that are not empty. */
async function reopened(server: Server, pod = 'db-0') {
  const [, time, postgres, sqlite] = await logged(server, pod, /^(\S+) found ([1-9]\d*) (\d+)/m)
  return { atMs: Date.parse(time!), row: Math.min(Number(postgres), Number(sqlite)) }
}

test('a cable is pulled, both sides write, and both versions stay readable', async () => {
  const { primary, copy } = await startDatabases({ nodes: 3 }, '512Mi', { failover: 'auto' })
  await untilCopied(primary, copy, 'before')
  await cluster.unplug(primary)
  const promoted = await reopened(copy)
  const isolated = commitsIn(await primary.kubectl(['logs', '--timestamps', 'db-0']))
  expect(Math.max(...isolated.values())).toBeGreaterThan(promoted.atMs - 5000)

  await cluster.plugIn(primary)
  await until('the former primary keeps its version', async () => (await divergedOn(primary)).length === 1, 300_000)
  await untilCopied(copy, primary, 'after')
  expect(await copy.kubectl(['get', 'events'])).toContain('VolumeDiverged')
  await until('status warns', async () => JSON.stringify(await primary.status()).includes('volume-diverged'))
  await copy.ask('volumes', 'clone', 'default/db', '--diverged', (await divergedOn(primary))[0]!, '--to', 'other')
  await create(copy, databaseSet('other', countingScript))
  const kept = await reopened(copy, 'other-0')
  expect(kept.row).toBeGreaterThanOrEqual(Math.max(...isolated.keys()))
  print(`cable pulled: promoted at row ${promoted.row}, the diverged version has ${kept.row}`)
}, 1800_000)

test('a drain with 1 GB loses nothing', async () => {
  const { primary, copy } = await startDatabases({ nodes: 2, diskMb: 8000 }, '2Gi')
  await inPod(primary, '/usr/bin/dd if=/dev/urandom of=/data/bulk bs=1000000 count=1000 conv=fsync')
  const checksum = (server: Server) =>
    output(['sh', '-c', 'cksum <"$0"/data/bulk', imagesOn(server)[0]!], { timeoutMs: 900_000 })
  const written = await checksum(primary)
  await untilCopied(primary, copy, 'filled')
  const following = primary.kubectl(['logs', '--timestamps', '--follow', 'db-0'])
  await Bun.sleep(3000)
  await primary.kubectl(['drain', primary.name])
  const [lastRow, lastMs] = [...commitsIn(await following)].at(-1)!
  const { atMs, row } = await reopened(copy)
  const peaks = cluster.servers.map(({ pid }) => /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1])
  print(`drain: down for ${(atMs - lastMs) / 1000} s, peak memory of the agents ${peaks.join(' and ')} kB`)
  expect(row).toBeGreaterThanOrEqual(lastRow)
  expect(await checksum(copy)).toBe(written)
  expect(await divergedOn(primary)).toEqual([])
}, 3600_000)
