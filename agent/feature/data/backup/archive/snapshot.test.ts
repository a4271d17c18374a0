import { Database } from 'bun:sqlite'
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { createKeyring, type Keyring, nextGeneration } from '../../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { createRecoveryKey, type RecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { openKeyring } from '../../../../../mesh/identity/test/open-keyring.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { readJoinedDht } from '../../../../../mesh/node/known-peers.ts'
import { revisionGap } from '../../../../../mesh/store/image/import-image.ts'
import { put } from '../../../../../mesh/store/test/put.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { readAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import { activateNextState } from '../../../../cluster/recovery/next-state.ts'
import { AdminRegistry } from '../../../../framework/admin-rpc.ts'
import { streamAdmin } from '../../../../framework/admin-socket/client.ts'
import { serveAdmin } from '../../../../framework/admin-socket/server.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { saveSnapshotCall } from '../rpc.ts'
import { snapshotHandlers } from '../save.ts'
import { clusterFingerprint, takenMsOf } from '../scheduled/name.ts'
import { takeSnapshot } from '../take.ts'
import { assignmentOf } from '../test/assignment.ts'
import { type Opened, openStore } from '../test/open-store.ts'
import { isEncrypted } from './encryption.ts'
import { restoreSnapshot, writeSnapshot } from './snapshot.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-snapshot-'))
const assignment = assignmentOf('server-7', 7, true)
const mesh = { meshOptions: { dht: { hosts: ['dht.example.com:49737'] } } }
let keyring: Keyring
let recoveryKey: RecoveryKey
let old: Opened

beforeAll(async () => {
  recoveryKey = createRecoveryKey()
  keyring = { ...(await createKeyring('home', Date.now())), recoveryPublicKey: recoveryKey.publicKey }
  old = await openStore(join(root, 'old'), 1)
  for (let at = 0; at < 50; at++) await old.store.commit(put(`registry/core/secrets/${at}`, `secret ${at}`))
  await old.store.commit(put('mesh/members/ab', 'a member of then'))
}, 120_000)
afterAll(async () => {
  await old.close()
  rmSync(root, { recursive: true, force: true })
})

/** Takes a snapshot the way the command does. */
async function save(file: string, sealing: Keyring, plain: boolean): Promise<string> {
  const socket = join(root, 'admin.sock')
  const served = serveAdmin(
    socket,
    new AdminRegistry(snapshotHandlers({ store: old.store, liveKeyring: new LiveKeyring(sealing), assignment, mesh })),
  )
  try {
    await writeSnapshot(streamAdmin(socket, saveSnapshotCall, { plain }), file)
    return file
  } finally {
    await served.stop()
  }
}

const restore = (file: string, directory: string, key?: string) =>
  restoreSnapshot({ file, dataDirectory: directory, nodeName: 'fresh', recoveryKey: key, logger: silentLogger })
test('a cluster comes back from its snapshot alone, on a fresh server, in a new generation', async () => {
  const file = await save(join(root, 'sealed.snapshot'), keyring, false)
  expect(statSync(file).mode & 0o777).toBe(0o600)
  const bytes = readFileSync(file)
  expect(isEncrypted(bytes)).toBe(true)
  for (const secret of [keyring.clusterSeed, 'PRIVATE KEY', 'registry/core', 'secret 1'])
    expect(bytes.includes(secret)).toBe(false)

  const directory = join(root, 'restored')
  const restored = await restore(file, directory, recoveryKey.text)
  expect(restored).toMatchObject({ generation: 2, revision: old.store.revision })
  const paths = dataDirectoryAt(directory)
  expect(await openKeyring(paths.keyring, 'home', 0)).toEqual({
    ...keyring,
    operations: { ...keyring.operations, generation: 2, lineageSeed: expect.any(String) },
  })
  expect(await readAssignment(paths.assignment)).toEqual({
    featureLevel: 1,
    ...assignment,
    nodeName: 'fresh',
    nodeNumber: 0,
    isFounder: true,
  })
  expect(await readJoinedDht(paths.joinedDht, silentLogger)).toEqual(mesh.meshOptions.dht)
  const { store, close } = await openStore(directory, 2)
  expect(store.revision).toBe(old.store.revision + revisionGap)
  expect((await store.list('registry/')).entries).toHaveLength(50)
  expect((await store.list('mesh/')).entries).toHaveLength(0)
  expect((await store.commit(put('registry/new', 'x'))).revision).toBe(old.store.revision + revisionGap + 1)
  await close()
  expect(await messageOf(restore(file, directory, recoveryKey.text))).toContain('already belongs to a node')
}, 120_000)

test('a snapshot taken while the backup feature is down is stored like the scheduled ones', async () => {
  const directory = dataDirectoryAt(join(root, 'old'))
  const sources = { store: old.store, liveKeyring: new LiveKeyring(keyring), assignment, directory }
  const taken = await takeSnapshot({ ...sources, admin: new AdminRegistry(), clock: systemClock, log: silentLogger })
  const [name = ''] = readdirSync(directory.snapshots)
  expect(taken).toBe(`${name} on server-7`)
  expect(takenMsOf(name, clusterFingerprint(keyring))).toBeNumber()
  const restored = await restore(join(directory.snapshots, name), join(root, 'rolled-back'), recoveryKey.text)
  expect(restored.revision).toBe(old.store.revision)
}, 120_000)

test('without the recovery key, or with another, nothing is restored', async () => {
  const file = await save(join(root, 'locked.snapshot'), keyring, false)
  const directory = join(root, 'locked')
  expect(await messageOf(restore(file, directory))).toContain('--recovery-key-file')
  expect(await messageOf(restore(file, directory, createRecoveryKey().text))).toContain('belongs to another cluster')
  expect(existsSync(dataDirectoryAt(directory).view)).toBe(false)
}, 120_000)

test('a cluster without a recovery key gives its secrets only when told so', async () => {
  const { recoveryPublicKey: _, ...unsealed } = keyring
  const file = join(root, 'plain.snapshot')
  expect(await messageOf(save(file, unsealed, false))).toContain('--plain')
  expect(existsSync(file) || existsSync(`${file}.new`)).toBe(false)
  await save(file, unsealed, true)
  const { assignment: back } = await restore(file, join(root, 'plain'))
  expect(back.clusterName).toBe('home')
}, 120_000)

/** Log and state of another life of a directory, whose keys are gone. */
async function oldLife(): Promise<string> {
  const directory = mkdtempSync(join(root, 'life-'))
  const { store, close } = await openStore(directory, 1)
  await store.commit(put('old', 'still wanted'))
  await close()
  return directory
}

/** What of them is in its place. */
function lifeIn(directory: string): Map<string, string> {
  const { operationsLog, view } = dataDirectoryAt(directory)
  const names = existsSync(operationsLog) ? readdirSync(operationsLog, { recursive: true }).map(String) : []
  const files = [view, ...names.filter((name) => !name.endsWith('LOCK')).map((name) => join(operationsLog, name))]
  const there = files.filter((path) => existsSync(path) && statSync(path).isFile())
  return new Map(there.sort().map((path) => [path.slice(directory.length), `${Bun.hash(readFileSync(path))}`]))
}

test('a snapshot that will not do changes nothing, and the answer says why', async () => {
  const whole = readFileSync(await save(join(root, 'whole.snapshot'), keyring, true))
  const file = await save(join(root, 'encrypted.snapshot'), keyring, false)
  const encrypted = readFileSync(file)
  const changed = Buffer.from(whole)
  changed[Math.floor(whole.length * 0.9)]! ^= 1
  const header = Buffer.from(whole)
  header[20]! ^= 1
  const unsuitable: [string, Uint8Array, string][] = [
    ['empty', new Uint8Array(), 'not a Skein backup'],
    ['foreign', Buffer.from('PK\x03\x04 some archive'.repeat(100)), 'not a Skein backup'],
    ['cut', whole.subarray(0, whole.length - 40), 'truncated'],
    ['cut at its beginning', whole.subarray(0, 30), 'truncated'],
    ['changed', changed, 'changed or is damaged'],
    ['changed in its header', header, 'changed or is damaged'],
    ['encrypted and cut', encrypted.subarray(0, -40), 'truncated'],
  ]
  const directory = await oldLife()
  const before = lifeIn(directory)
  for (const [what, bytes, reason] of unsuitable) {
    const file = join(root, `${what}.snapshot`)
    await Bun.write(file, bytes)
    expect([what, await messageOf(restore(file, directory, recoveryKey.text))]).toEqual([
      what,
      expect.stringContaining(reason),
    ])
  }
  expect(await messageOf(restore(file, directory, createRecoveryKey().text))).toContain('belongs to another cluster')
  expect(await messageOf(restore(file, directory))).toContain('--recovery-key-file')
  expect(lifeIn(directory)).toEqual(before)
  expect(readdirSync(dirname(dataDirectoryAt(directory).view))).toEqual(['view.sqlite'])
}, 120_000)

/** Restores over another life, killed before the disk's change number `last`. Gives what the next start finds: whole. */
async function killedRestore(file: string, life: string, last: number): Promise<'old' | 'new' | 'not killed'> {
  const directory = mkdtempSync(join(root, 'killed-'))
  cpSync(life, directory, { recursive: true })
  const program = join(import.meta.dir, '../test/killed-restore.ts')
  const command = [process.execPath, program, file, directory, recoveryKey.text, `${last}`]
  const isKilled = (await Bun.spawn(command, { stdout: 'ignore', stderr: 'inherit' }).exited) !== 0
  const paths = dataDirectoryAt(directory)
  const taken = await activateNextState(paths, silentLogger)
  if (taken === undefined && !existsSync(paths.assignment)) {
    expect(lifeIn(directory)).toEqual(lifeIn(life))
    return 'old'
  }
  expect((await openKeyring(paths.keyring, 'home', 0)).operations.generation).toBe(2)
  expect(await readAssignment(paths.assignment)).toMatchObject({ clusterName: 'home', nodeName: 'fresh' })
  const database = new Database(paths.view, { readonly: true })
  expect(database.query('SELECT count(*) AS count FROM entries').get()).toEqual({ count: 50 })
  database.close()
  const kept = join(dirname(paths.view), 'before')
  expect(readdirSync(join(kept, readdirSync(kept)[0]!)).sort()).toEqual(['operations', 'view.sqlite'])
  return isKilled ? 'new' : 'not killed'
}

test('killed at any moment, a restore leaves the old state or the new one, whole', async () => {
  const file = await save(join(root, 'killed.snapshot'), keyring, false)
  const life = await oldLife()
  const outcomes: string[] = []
  while (!outcomes.includes('not killed')) {
    const next = Array.from({ length: 6 }, (_, at) => killedRestore(file, life, outcomes.length + at))
    outcomes.push(...(await Promise.all(next)))
  }
  expect(outcomes.join(' ')).toMatch(/^(old ){5,}(new ){5,}(not killed ?)+$/)
}, 120_000)

test('a snapshot with a backup destination is restored only as a practice or to take over', async () => {
  await old.store.commit(put('registry/core/secrets/kube-system/skein-backup-s3', 'credentials'))
  const file = await save(join(root, 'destination.snapshot'), keyring, false)
  const options = { file, nodeName: 'fresh', recoveryKey: recoveryKey.text, logger: silentLogger }
  for (const choice of [{ isPractice: true }, { takesOver: true }]) {
    const dataDirectory = mkdtempSync(join(root, 'destination-'))
    expect(await messageOf(restoreSnapshot({ ...options, dataDirectory }))).toContain('add --take-over')
    await restoreSnapshot({ ...options, dataDirectory, ...choice })
    expect(existsSync(dataDirectoryAt(dataDirectory).practice)).toBe('isPractice' in choice)
    const restored = await openKeyring(dataDirectoryAt(dataDirectory).keyring, 'home', 0)
    // A recovery continues with the next generation.
    for (const { operations } of [restored, nextGeneration(restored)])
      expect('isPractice' in operations).toBe('isPractice' in choice)
  }
})

test('the backup of a practice cluster can become the real cluster', async () => {
  const practice: Keyring = { ...keyring, operations: { ...keyring.operations, isPractice: true } }
  const file = await save(join(root, 'practice.snapshot'), practice, false)
  const dataDirectory = join(root, 'real')
  const options = { file, dataDirectory, nodeName: 'fresh', recoveryKey: recoveryKey.text, logger: silentLogger }
  await restoreSnapshot({ ...options, takesOver: true })
  const { operations } = await openKeyring(dataDirectoryAt(dataDirectory).keyring, 'home', 0)
  expect(operations).not.toHaveProperty('isPractice')
})
