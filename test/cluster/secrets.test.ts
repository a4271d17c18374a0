/** Encryption of Secrets on real nodes, in a cluster that release 0.6.0 created without it. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { decryptSnapshot } from '../../agent/feature/data/backup/archive/encryption.ts'
import { loadRedactor } from '../../agent/feature/operations/support-bundle/known-secrets.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { parseRecoveryKey } from '../../mesh/identity/recovery-key.ts'
import { Recording } from '../fixtures/releases/recording.ts'
import { Lab } from '../lab/lab.ts'
import { containsMarker, filesWithMarker } from '../lab/marker-search.ts'
import { expectEncryptedSecrets } from '../lab/migrated.ts'
import type { Server } from '../lab/server.ts'

setDefaultTimeout(300_000)

const recording = new Recording('0.6.0-level-3')
const recoveryKeyFile = recording.path('recovery-key')
/** The value of the recorded Secret. */
const marker = 'correct horse'
const equipment = { flags: ['--dht', 'none', '--history-maxage', '3650'], images: [] }
let lab: Lab
let first: Server
let second: Server

beforeAll(async () => {
  lab = await Lab.forTest('secrets')
  const prepare = ({ dataDirectory }: Server) => recording.unpack(dataDirectory)
  first = await lab.publicServer(Recording.nodeName, 1, { ...equipment, prepare })
  second = await lab.publicServer('second', 2, equipment)
  await first.up()
  await second.up(['--join', await first.token()])
})
afterAll(() => lab?.close())

const create = (server: Server, name: string) =>
  server.kubectl(['create', 'secret', 'generic', name, `--from-literal=pin=${marker}-${name}`])
const read = async (server: Server, name: string) =>
  atob(await server.kubectl(['get', 'secret', name, '-o', 'jsonpath={.data.pin}']))
const exposed = ({ dataDirectory }: Server) =>
  ['operations', 'view', 'audit'].flatMap((folder) => filesWithMarker(join(dataDirectory, folder), marker))

test('the stored Secrets are encrypted automatically, and one command erases their past', async () => {
  await create(first, 'kept')
  await first.kubectl(['create', 'configmap', 'unrelated'])
  await expectEncryptedSecrets(first)
  expect(await second.ask('secrets', 'encrypt')).toMatch(/are encrypted with key 1.*--forget-history/s)
  for (const server of [first, second]) expect(exposed(server)).not.toEqual([])
  expect(await second.ask('secrets', 'encrypt', '--forget-history')).toContain('is erased on: second, server-1')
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
  expect(containsMarker(await unpacked(recording.path('backup.snapshot')), marker)).toBe(true)
  expect(containsMarker(await unpacked(names.at(-1)!), marker)).toBe(false)
  const saved = join(first.directory, 'saved')
  await first.ask('backup', 'save', saved)
  const decrypted = await unpacked(saved)
  expect([marker, 'unrelated'].map((text) => containsMarker(decrypted, text))).toEqual([false, true])
  expect(containsMarker(readFileSync(saved), 'unrelated')).toBe(false)

  // A graceful stop would hand the vote to the other node, which is to lose its quorum.
  await first.end('SIGKILL')
  await first.uninstall('--state')
  await first.ask('backup', 'restore', saved, '--recovery-key-file', recoveryKeyFile, '--name', first.name)
  await first.up()
  await create(first, 'restored')
  expect([await read(first, 'kept'), exposed(first)]).toEqual([`${marker}-kept`, []])
})
