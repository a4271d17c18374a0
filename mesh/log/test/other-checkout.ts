// Checks this checkout against another one with other versions of Hypercore and HyperDHT, in both directions:
//   bun mesh/log/test/other-checkout.ts FOLDER
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type Hypercore from 'hypercore'
import { silentLogger } from '../../logger/logger.ts'
import { baseAt, entryOf } from '../raft-log/test/raft-log-model.ts'

type Checkout = { name: string } & typeof import('../storage.ts') &
  typeof import('../operations/operations-core.ts') &
  typeof import('../operations/fetch-operations.ts') &
  typeof import('../raft-log/raft-log.ts')

async function load(name: string, folder: string): Promise<Checkout> {
  const files = ['storage', 'operations/operations-core', 'operations/fetch-operations', 'raft-log/raft-log']
  const modules = await Promise.all(files.map((file) => import(resolve(folder, `mesh/log/${file}.ts`))))
  return Object.assign({ name }, ...modules)
}

const root = mkdtempSync(join(tmpdir(), 'skein-other-checkout-'))
const seed = new Uint8Array(32).fill(7)
const range = (first: number, end: number) => Array.from({ length: end - first }, (_, at) => first + at)
const blockOf = (index: number) => Buffer.from(`block ${index}`)

async function withCore(code: Checkout, directory: string, act: (core: Hypercore) => Promise<void>): Promise<void> {
  const storage = code.openStorage(directory, silentLogger)
  const core = await code.openOperationsCoreIn(storage, seed, 1)
  await act(core)
  await core.close()
  await storage.close()
}

async function assertBlocks(core: Hypercore, indexes: number[]): Promise<void> {
  for (const index of indexes) assert.deepEqual(await core.get(index, { wait: false }), blockOf(index))
}

/** The cleared blocks make the cores sparse, and the length crosses Hypercore's batches of 4,096 wanted blocks. */
async function checkOperations(writer: Checkout, reader: Checkout): Promise<void> {
  const [source, copy] = [mkdtempSync(join(root, 'source-')), mkdtempSync(join(root, 'copy-'))]
  await withCore(writer, source, async (core) => {
    await core.append(range(0, 9000).map(blockOf))
    await core.clear(0, 100)
    await core.clear(101, 8000)
  })
  for (const [server, client] of [
    [writer, reader],
    [reader, writer],
  ] as const) {
    await withCore(server, source, async (core) => {
      await core.append(range(core.length, core.length + 100).map(blockOf))
      await withCore(client, copy, async (peer) => {
        if (peer.length === 0) await peer.append(range(0, 41).map(blockOf))
        await client.raiseFloor(peer, 8000)
        await client.fetchBlocks(peer, core.replicate(true), [100])
        await assertBlocks(peer, [100, ...range(8000, core.length)])
        assert.deepEqual(await peer.treeHash(), await core.treeHash())
      })
    })
  }
}

/** The checkouts take turns on one log. Each turn truncates, appends and compacts. */
async function checkRaftLog(first: Checkout, second: Checkout): Promise<void> {
  const directory = mkdtempSync(join(root, 'raft-'))
  for (let turn = 0, last = 0; turn < 8; turn++, last += 20) {
    const code = turn % 2 === 0 ? first : second
    const storage = code.openStorage(directory, silentLogger)
    const log = await code.RaftLog.open({ storage, secret: seed, cluster: 'k', base: baseAt(0, 0) })
    const from = Math.max(1, last - 4)
    const stored = (await log.entries()).map(({ index, term, data }) => [index, term, `${Buffer.from(data)}`])
    assert.deepEqual(
      stored,
      range(from, last + 1).map((index) => [index, turn, `${index}/${turn}`]),
    )
    const entries = range(from, last + 21).map((index) => entryOf(index, turn + 1))
    await log.write({ truncateFrom: from, entries, hardState: { term: turn + 1, votedFor: null } })
    await log.compact(baseAt(last + 15, turn + 1))
    await log.close()
    await storage.close()
  }
}

const [here, other] = [
  await load('this checkout', join(import.meta.dir, '../../..')),
  await load('the other', process.argv[2]!),
]
try {
  for (const [writer, reader] of [
    [here, other],
    [other, here],
  ] as const) {
    await checkOperations(writer, reader)
    await checkRaftLog(writer, reader)
    console.log(`written by ${writer.name}: ${reader.name} opens it, continues it and replicates it`)
  }
} finally {
  rmSync(root, { recursive: true })
}
process.exit()
