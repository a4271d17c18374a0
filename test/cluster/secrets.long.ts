/** Encryption of Secrets with nodes of release 0.2.0, which cannot read them, and after a recovery. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { Lab } from '../lab/lab.ts'
import { filesWithMarker } from '../lab/marker-search.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(300_000)

const old = await releaseExecutable('0.2.0')
const marker = 'marker-of-a-secret-value'
const equipment = { flags: ['--dht', 'none'], images: [] }
let lab: Lab
let first: Server
let second: Server

beforeAll(async () => {
  lab = await Lab.forTest('secrets')
  first = await lab.publicServer('first', 1, equipment)
  second = await lab.publicServer('second', 2, { ...equipment, executable: old })
  await first.up(['--disable-secrets-encryption'])
  await second.up(['--join', await first.token()])
})
afterAll(() => lab?.close())

const create = (name: string) =>
  second.kubectl(['create', 'secret', 'generic', name, `--from-literal=pin=${marker}-${name}`])

test('encryption is refused until the last node is upgraded', async () => {
  await create('mixed')
  await expect(first.ask('secrets', 'encrypt')).rejects.toThrow('needs this release on every node: upgrade second')
  await second.end('SIGTERM')
  rmSync(second.executable)
  copyFileSync(first.executable, second.executable)
  await second.up()
  await until('encryption is accepted', () => second.ask('secrets', 'encrypt').then(Boolean, () => false))
  expect(await second.ask('secrets', 'encrypt', '--forget-history')).toContain('is erased on: first, second')
})

test('a recovered cluster encrypts', async () => {
  // A graceful stop would hand the vote to the other node, which is to lose its quorum.
  await first.end('SIGKILL')
  await until('the quorum is lost', async () => (await second.status())?.quorum?.hasQuorum === false)
  const { clusterName } = await Bun.file(dataDirectoryAt(second.dataDirectory).assignment).json()
  await second.ask('recover', '--from-this-node', '--cluster-name', clusterName)
  await second.end('SIGTERM')
  await second.up()
  await create('recovered')
  expect(atob(await second.kubectl(['get', 'secret', 'mixed', '-o', 'jsonpath={.data.pin}']))).toBe(`${marker}-mixed`)
  for (const folder of ['operations', 'view', 'audit'])
    expect(filesWithMarker(join(second.dataDirectory, folder), marker)).toEqual([])
  expect(await second.kubectl(['get', '--raw', '/metrics'])).toContain('skein_feature_level 6')
})

test('a node of the older release is refused before it becomes a member', async () => {
  const third = await lab.publicServer('third', 3, { ...equipment, executable: old })
  await third.start(['--join', await second.token()])
  expect(await third.ended()).not.toBe(0)
  expect(await third.logTail()).toContain('too old for the cluster')
  expect(await second.nodeNames()).toEqual(['second'])
})
