/** Volumes during an upgrade from release 0.2.0, which has no replicated volumes. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFile, rm } from 'node:fs/promises'
import { failureOf } from '../lab/failure.ts'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'
import { append, appendingPod } from './appending-pod.ts'
import { create, logged, sizedClaim } from './copied-volumes.ts'

let old: string
let cluster: SiteCluster
/** The only voter, and therefore the leader. */
let n1: Server
let n2: Server

beforeAll(async () => {
  old = await releaseExecutable('0.2.0')
  cluster = await SiteCluster.open('mixvol', { nodes: 2, perSite: 2, executable: old })
  await cluster.start()
  n1 = cluster.servers[0]!
  n2 = cluster.servers[1]!
  await n2.writeKubeconfig()
  await create(n1, sizedClaim('folder', '32Mi', 'local-path'))
  await append('a', 'folder', n1)
}, 1_800_000)

afterAll(async () => {
  await cluster?.close()
}, 300_000)

async function install(executable: string, server: Server): Promise<void> {
  // A graceful stop would hand the leadership to the other node.
  await server.end('SIGKILL')
  await rm(server.executable)
  await copyFile(executable, server.executable)
  await server.start()
}

const convert = () => n1.ask('volumes', 'convert', 'default/folder', '--class', 'copied')

test('beside an older node, a copied PVC waits and a conversion is refused', async () => {
  await install(builtExecutable, n1)
  await n1.ready()
  await create(n2, sizedClaim('new', '32Mi'), appendingPod('waiting', 'new', n2))
  const events = () => n2.kubectl(['get', 'events', '--field-selector', 'involvedObject.name=new'])
  await until('an event names the older node', async () => /\bn2\b/.test(await events()))
  expect(String(await failureOf(convert()))).toContain('on every node')
  expect(await append('b', 'folder', n1)).toBe('a b')
  await n1.ask('volumes', 'list')
}, 600_000)

test('the upgrade can still be rolled back, and the older leader gives the PVC no folder', async () => {
  await install(old, n1)
  await n1.ready()
  expect(await append('c', 'folder', n1)).toBe('a b c')
  expect(await n1.kubectl(['get', 'pvc', 'new'])).toContain('Pending')
}, 600_000)

test('after the last upgrade, the PVC is provisioned and the older folder can be converted and moved', async () => {
  for (const server of [n2, n1]) {
    await install(builtExecutable, server)
    await server.ready()
  }
  await logged(n1, 'waiting', /names: waiting/)
  await convert()
  expect(await append('d', 'folder', n2)).toBe('a b c d')
}, 600_000)

test('the older release then refuses to start, and leaves the data alone', async () => {
  await install(old, n2)
  expect(await n2.ended()).not.toBe(0)
  expect(await n2.logTail()).toContain('level')
  await install(builtExecutable, n2)
  await n2.ready()
  expect(await append('e', 'folder', n2)).toBe('a b c d e')
}, 600_000)
