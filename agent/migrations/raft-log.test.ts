import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeManifest, manifestName } from '../../mesh/hypercore-store/manifest.ts'
import { closeCore } from '../../mesh/log/internals/hypercore.ts'
import { openOperationsCoreIn } from '../../mesh/log/operations/operations-core.ts'
import { RaftLog } from '../../mesh/log/raft-log/raft-log.ts'
import { baseAt, entriesOf } from '../../mesh/log/raft-log/test/raft-log-model.ts'
import { openStorage } from '../../mesh/log/storage.ts'
import { cutPower } from '../../mesh/log/test/power-cuts.ts'
import { logIdentity } from '../../mesh/node/log-identity.ts'
import { recorded, recordedNode } from '../../test/fixtures/raft-log/recorded.ts'
import { output } from '../../test/lab/command.ts'
import type { MigratedNode } from './migration.ts'
import { raftLog } from './raft-log.ts'

setDefaultTimeout(240_000)

const fixture = join(import.meta.dir, '../../test/fixtures/raft-log')
let root: string
beforeEach(async () => {
  root = mkdtempSync('/dev/shm/skein-raft-log-')
  await output(['tar', '--no-same-owner', '-C', root, '-xpzf', join(fixture, 'data.tar.gz')])
})
afterEach(() => rmSync(root, { recursive: true }))

const manifestOf = ({ directory }: MigratedNode): string => join(directory.operationsLog, 'db', manifestName)
const formatOf = (node: MigratedNode): number => decodeManifest(readFileSync(manifestOf(node)), '').format

/** Opens the log as a node does. The only core that must be left is that of the operations. */
async function open({ directory, nodeKey, keyring, log: logger }: MigratedNode): Promise<object> {
  const { seed, generation, secret, cluster } = logIdentity(nodeKey, keyring)
  const storage = openStorage(directory.operationsLog, logger)
  try {
    const existed = await RaftLog.exists(storage, secret)
    const coresBefore = (await Array.fromAsync(storage.createCoreStream())).length
    const log = await RaftLog.open({ storage, secret, cluster, base: baseAt(0, 0) })
    const cores = (await Array.fromAsync(storage.createCoreStream())).length
    const core = await openOperationsCoreIn(storage, seed, generation)
    const operations = (await Array.fromAsync(core.createReadStream())).map(String)
    await closeCore(core)
    const { hardState, base, committed } = log
    const entries = (await entriesOf(log)).map((entry) => ({ ...entry, data: Buffer.from(entry.data) }))
    return { existed, coresBefore, cores, hardState, base, committed, entries, operations }
  } finally {
    await storage.close()
  }
}

const whole = { ...recorded, existed: true, cores: 1 }

test('the migration converts a log with its term and vote, and then changes nothing', async () => {
  const node = await recordedNode(root)
  expect(formatOf(node)).toBe(1)
  await raftLog.migrateFiles(node)
  expect(formatOf(node)).toBe(2)
  const segment = join(node.directory.operationsLog, 'db/00000001.segment')
  const converted = readFileSync(segment)
  await raftLog.migrateFiles(node)
  expect(readFileSync(segment).equals(converted)).toBe(true)
  expect(await open(node)).toMatchObject({ ...whole, coresBefore: 1 })
})

test.each(['unconverted', 'manifest-replaced', 'copied'])('opening a log converts it too: %s', async (name) => {
  const node = await recordedNode(root, join(root, name))
  expect(await open(node)).toMatchObject({ ...whole, coresBefore: 3 })
  expect(await open(node)).toMatchObject({ ...whole, coresBefore: 1 })
  expect(formatOf(node)).toBe(2)
})

test('cores that were never written count as no log', async () => {
  const node = await recordedNode(root, join(root, 'never-written'))
  expect(await open(node)).toMatchObject({ existed: false, coresBefore: 3, cores: 1, entries: [] })
})

test('a missing log is not created, and a damaged one is left to the repair', async () => {
  await raftLog.migrateFiles(await recordedNode(root, join(root, 'missing')))
  expect(existsSync(join(root, 'missing'))).toBe(false)
  const node = await recordedNode(root)
  writeFileSync(manifestOf(node), 'damaged')
  await raftLog.migrateFiles(node)
  expect(readFileSync(manifestOf(node), 'utf8')).toBe('damaged')
})

test('a power cut at any file operation of the migration loses neither term, vote, entries nor operations', async () => {
  const formats = new Set<number>()
  await cutPower({
    program: join(fixture, 'migrate.ts'),
    extraArguments: [root],
    from: join(root, 'unconverted'),
    cuts: Number(process.env.CUTS ?? 0),
    seed: Number(process.env.SEED ?? 1),
    pointsIn: (calls) => [...calls.keys(), calls.length],
    async check(directory) {
      const node = await recordedNode(root, directory)
      formats.add(formatOf(node))
      await raftLog.migrateFiles(node)
      expect(await open(node)).toMatchObject(whole)
    },
  })
  expect(formats).toEqual(new Set([1, 2]))
})
