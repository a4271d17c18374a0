/** Volumes and backups that the last release has written. The tests build on each other. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { WriterClient, writerNodePort, writerObjects } from '../lab/sites/two-volume-writer.ts'
import { untilEqual } from '../lab/until.ts'
import { append } from './appending-pod.ts'
import { create, sizedClaim, volumesOf } from './copied-volumes.ts'

setDefaultTimeout(900_000)
let cluster: SiteCluster
let n1: Server
let n2: Server
let writer: WriterClient
const destination = () => join(n1.directory, 'backups')
const flags = () => ['--snapshots', destination()]
const key = () => ['--recovery-key-file', join(n1.directory, 'recovery-key')]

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
  expect(await n1.ask('upgrade', 'confirm', '--dry-run')).toContain('restart once the pods')
  await n1.ask('upgrade', 'confirm')
  await untilEqual('both mirrors are current', mirrors, ['current', 'current'], 300_000)
  await writer.untilWritten(3)
  await writer[Symbol.asyncDispose]()
  expect(await writer.missing(writer.acknowledgedSince(0))).toEqual([])
  expect(await restarts()).toBe(`${uid} 1`)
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
