/** Volumes and backups that the last release has written. The tests build on each other. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { append } from './appending-pod.ts'
import { create, sizedClaim } from './copied-volumes.ts'

setDefaultTimeout(900_000)
let cluster: SiteCluster
let n1: Server
let n2: Server
const destination = () => join(n1.directory, 'backups')
const flags = () => ['--snapshots', destination()]
const key = () => ['--recovery-key-file', join(n1.directory, 'recovery-key')]

beforeAll(async () => {
  cluster = await SiteCluster.open('vollast', { nodes: 2, perSite: 2, executable: await releaseExecutable() })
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
}, 1_800_000)

afterAll(() => cluster?.close())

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
