/** Encryption of Secrets on real nodes. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { decryptSnapshot } from '../../agent/feature/data/backup/archive/encryption.ts'
import { loadRedactor } from '../../agent/feature/operations/support-bundle/known-secrets.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { parseRecoveryKey } from '../../mesh/identity/recovery-key.ts'
import { Lab } from '../lab/lab.ts'
import { containsMarker, filesWithMarker } from '../lab/marker-search.ts'
import type { Server } from '../lab/server.ts'

setDefaultTimeout(300_000)

const marker = 'marker-of-a-secret-value'
const equipment = { flags: ['--dht', 'none'], images: [] }
let lab: Lab
let first: Server
let second: Server
let recoveryKeyFile: string

beforeAll(async () => {
  lab = await Lab.forTest('secrets')
  first = await lab.publicServer('first', 1, equipment)
  second = await lab.publicServer('second', 2, equipment)
  recoveryKeyFile = join(first.directory, 'recovery-key')
  await first.up(['--disable-secrets-encryption', '--recovery-key-file', recoveryKeyFile])
  await second.up(['--join', await first.token()])
})
afterAll(() => lab?.close())

const create = (server: Server, name: string) =>
  server.kubectl(['create', 'secret', 'generic', name, `--from-literal=pin=${marker}-${name}`])
const read = async (server: Server, name: string) =>
  atob(await server.kubectl(['get', 'secret', name, '-o', 'jsonpath={.data.pin}']))
const exposed = ({ dataDirectory }: Server) =>
  ['operations', 'view', 'audit'].flatMap((folder) => filesWithMarker(join(dataDirectory, folder), marker))
const metricsOf = (server: Server) => server.kubectl(['get', '--raw', '/metrics'])

test('one command encrypts the Secrets of an existing cluster, and another erases their past', async () => {
  for (const name of ['kept', 'deleted']) await create(first, name)
  await first.kubectl(['delete', 'secret', 'deleted'])
  await first.kubectl(['create', 'configmap', 'unrelated'])
  expect(await first.ask('secrets', 'status')).toContain('not encrypted')
  expect(await second.ask('secrets', 'encrypt')).toMatch(/Took backup.*are encrypted with key 1.*--forget-history/s)
  for (const server of [first, second]) expect(exposed(server)).not.toEqual([])
  expect(await second.ask('secrets', 'encrypt', '--forget-history')).toContain('is erased on: first, second')
  await create(second, 'later')
  for (const server of [first, second]) {
    expect(await read(server, 'kept')).toBe(`${marker}-kept`)
    expect(await server.ask('log')).toContain('unrelated')
    expect(exposed(server)).toEqual([])
  }
})

test('undo and the support bundle read encrypted Secrets', async () => {
  await first.kubectl(['delete', 'secret', 'later'])
  await first.ask('undo', '--last', '--yes')
  expect(await read(first, 'later')).toBe(`${marker}-later`)
  await create(first, 'recent')
  const redactor = await loadRedactor(dataDirectoryAt(first.dataDirectory), {
    commandLine: [],
    configuration: {},
    environment: [],
    credentialFiles: [],
  })
  expect(redactor.isComplete).toBe(true)
  expect(redactor.text(`${marker}-kept ${marker}-recent`)).not.toMatch(/kept|recent/)
})

test('new snapshots contain no Secret, and restore a cluster that encrypts', async () => {
  await first.ask('backup', 'take')
  const folder = join(first.dataDirectory, 'snapshots')
  const key = parseRecoveryKey(readFileSync(recoveryKeyFile, 'utf8'))
  const names = readdirSync(folder)
    .filter((name) => name.endsWith('.snapshot'))
    .sort()
  const unpacked = async (name: string) =>
    Buffer.concat(await Array.fromAsync(decryptSnapshot(Bun.file(resolve(folder, name)).stream(), key)))
  expect(containsMarker(await unpacked(names[0]!), marker)).toBe(true)
  expect(containsMarker(await unpacked(names.at(-1)!), marker)).toBe(false)
  const saved = join(first.directory, 'saved')
  await first.ask('backup', 'save', saved)
  const decrypted = await unpacked(saved)
  expect([marker, 'unrelated'].map((text) => containsMarker(decrypted, text))).toEqual([false, true])
  expect(containsMarker(readFileSync(saved), 'unrelated')).toBe(false)

  // A graceful stop would hand the vote to the other node, which is to lose its quorum.
  await first.end('SIGKILL')
  await first.uninstall('--state')
  await first.ask('backup', 'restore', saved, '--recovery-key-file', recoveryKeyFile, '--name', 'first')
  await first.up()
  await create(first, 'restored')
  expect([await read(first, 'kept'), exposed(first)]).toEqual([`${marker}-kept`, []])
  expect(await metricsOf(first)).toContain('skein_feature_level 6')
})
