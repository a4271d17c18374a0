/** Snapshots go to OpenSSH's SFTP and to rclone's S3, and outlive all servers. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import type { Listing } from '../../agent/feature/data/backup/shared/snapshots.ts'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'
import { serveSftp } from './sftp-server.ts'

const equipment = { images: [], flags: ['--dht', 'none'] }
let lab: Lab
let outside: OutsideHost
let servers: [Server, Server, Server]
let sftp: string
let bucket: string
let credentials: string

const withCredentials = (text = credentials, name = 'asked') => ['--snapshots-credentials', outside.write(name, text)]
const snapshot = async (server: Server, ...words: string[]): Promise<Listing> =>
  JSON.parse((await server.skein(['backup', ...words, '--output', 'json', '--data-dir', server.dataDirectory])).stdout)

beforeAll(async () => {
  lab = await Lab.forTest('snap')
  outside = await OutsideHost.open(lab, ['openssh-client', 'libwrap0'])
  mkdirSync(outside.path('disk'))
  const [sftpServer, s3Server] = [await serveSftp(outside), await serveS3(outside)]
  sftp = sftpServer.url
  bucket = s3Server.url
  credentials = sftpServer.credentials + s3Server.credentials
  servers = [
    await lab.publicServer('s1', 1, equipment),
    await lab.publicServer('s2', 2, equipment),
    (await lab.siteServer('s3', 3, 'plain', equipment)).server,
  ]
  const [first, second, third] = servers
  await first.start(['--recovery-key-file', outside.path('recovery-key')])
  await first.ready()
  await first.writeKubeconfig()
  await second.start(['--join', await first.token(), '--snapshots', outside.path('disk')])
  await third.start([
    '--join',
    await first.token(),
    '--snapshots',
    sftp,
    bucket,
    ...withCredentials(credentials, 'node'),
  ])
  await Promise.all(servers.map((server) => server.ready()))
}, 900_000)
afterAll(async () => {
  await outside?.close()
  await lab?.close()
}, 300_000)

test('they are taken by themselves, and as many as asked lie on three nodes and in each destination', async () => {
  const [first, second] = servers
  await second.ask('backup', 'schedule', '--every', '10s', '--keep', '2')
  const seen = new Set<string>()
  await until(
    'three were taken',
    () => {
      for (const name of readdirSync(outside.path('sftp'))) if (name.endsWith('Z.snapshot')) seen.add(name)
      return seen.size >= 3
    },
    300_000,
  )
  await second.ask('backup', 'schedule', '--every', '1d')
  // More than two parts of an upload.
  for (let at = 0; at < 12; at++) {
    await Bun.write(outside.path('noise'), randomBytes(1e6))
    await first.kubectl(['create', 'secret', 'generic', `noise-${at}`, `--from-file=${outside.path('noise')}`])
  }
  await snapshot(second, 'take')
  const everywhere = { nodes: ['s1', 's2', 's3'], destinations: [`s2:${outside.path('disk')}`, sftp, bucket] }
  // The oldest now stands for this day.
  expect(await snapshot(first, 'list')).toMatchObject({ snapshots: [everywhere, everywhere, everywhere], problems: [] })
  const checked = await servers[2].ask('backup', 'check')
  expect(checked.trim().split('\n')).toHaveLength(3)
  const status = await first.ask('status')
  expect(status).toContain('last trial restore passed at')
  expect(await first.kubectl(['get', '--raw', '/metrics'])).toContain('skein_snapshot_copies 3')
  console.log(await first.ask('backup', 'list'), checked, status)
}, 900_000)

test('a wrong key, server or folder is one sentence, and no secret is in a log', async () => {
  const refusal = (where: string, from = '', to = '') =>
    messageOf(servers[0].ask('backup', 'list', where, ...withCredentials(credentials.replace(from, to))))
  expect(await refusal(sftp, 'SHA256:', 'SHA256:x')).toContain('the server presented the host key SHA256:')
  expect(await refusal(sftp, 'user-key', 'host-key')).toContain('authentication failed for shop')
  expect(await refusal(`${sftp}/none`)).toContain('no such folder')
  expect(await refusal(bucket, 'hush-s3', 'other')).toContain('SignatureDoesNotMatch')
  expect(await refusal(bucket, ':8333', ':8334')).toContain('is unreachable')
  expect(readFileSync(join(servers[2].directory, 'agent.log'), 'utf8')).not.toContain('hush')
}, 300_000)

test("a node's damaged copy does not go out", async () => {
  const third = servers[2]
  outside.write('node', '')
  const { snapshots, problems } = await snapshot(third, 'take')
  expect(problems).toHaveLength(2)
  truncateSync(join(third.dataDirectory, 'snapshots', snapshots[0]!.name), 11e6)
  outside.write('node', credentials)
  await servers[0].kubectl(['create', 'configmap', 'last', '--from-literal=word=kept'])
  await snapshot(third, 'take')
  const [newest, damaged] = (await snapshot(third, 'list')).snapshots
  expect(newest!.destinations).toHaveLength(3)
  expect(damaged!.destinations).toHaveLength(1)
}, 300_000)

test('all servers are lost, and a fresh one restores the newest by one command', async () => {
  for (const server of servers) await server.end('SIGKILL')
  expect(await servers[0].uninstall('--data')).toContain('snapshots is kept')
  const fresh = await lab.publicServer('s4', 4, equipment)
  for (const source of [sftp, bucket, join(servers[0].dataDirectory, 'snapshots')]) {
    const beganMs = performance.now()
    const said = await fresh.ask(
      'backup',
      'restore',
      source,
      '--name',
      's4',
      '--recovery-key-file',
      outside.path('recovery-key'),
      ...withCredentials(),
    )
    console.log(source, `${Math.round(performance.now() - beganMs)} ms`, said)
    await fresh.up()
    expect(await fresh.kubectl(['get', 'configmap', 'last', '-o', 'jsonpath={.data.word}'])).toBe('kept')
    expect(await fresh.kubectl(['get', 'secret', 'noise-11', '-o', 'jsonpath={.data.noise}'])).toBe(
      readFileSync(outside.path('noise'), 'base64'),
    )
    await fresh.remove()
  }
}, 900_000)
