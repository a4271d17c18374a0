import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type Hypercore from 'hypercore'
import { keyPair as keyPairOf } from 'hypercore-crypto'
import CoreStorage from 'hypercore-storage'
import { store } from 'hypercore-storage/lib/keys.js'
import { closeCore, openCore } from '../internals/hypercore.ts'
import { RaftLog } from './raft-log.ts'
import { baseAt, entriesOf, entryOf } from './test/raft-log-model.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-core-data-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const secret = new Uint8Array(32).fill(3)
const openLog = (storage: CoreStorage) => RaftLog.open({ storage, secret, cluster: 'k', base: baseAt(0, 0) })

const openNamed = (storage: CoreStorage, name: string) => openCore(storage, keyPairOf(Buffer.alloc(32, name)))

async function keysIn({ db }: CoreStorage): Promise<number> {
  let count = 0
  for await (const _ of db.iterator({ gte: Buffer.alloc(0), lt: Buffer.from([255]) })) count++
  return count
}

test('what an earlier release or a crash left of deleted cores goes when the log is opened', async () => {
  const storage = new CoreStorage(mkdtempSync(join(root, 'left-')))
  const operations = await openNamed(storage, 'operations')
  await operations.append(Buffer.from('kept'))
  const left: Hypercore[] = []
  for (let at = 0; at < 3; at++) left.push(await openNamed(storage, `left ${at}`))
  const log = await openLog(storage)
  await log.write({ entries: [entryOf(1, 1), entryOf(2, 1)] })
  await log.close()
  const keysBefore = await keysIn(storage)
  for (const core of left) {
    await core.append(Array.from({ length: 100 }, () => Buffer.alloc(500)))
    await closeCore(core)
    // An earlier release deleted only a core's name.
    const write = storage.db.write({ autoDestroy: true })
    const name = store.core(core.discoveryKey)
    write.tryDeleteRange(name, Buffer.concat([name, Buffer.of(0)]))
    await write.flush()
  }
  expect(await keysIn(storage)).toBeGreaterThan(keysBefore + 300)
  const again = await openLog(storage)
  expect(await keysIn(storage)).toBeLessThan(keysBefore)
  expect(await entriesOf(again)).toEqual([entryOf(1, 1), entryOf(2, 1)])
  expect(`${await operations.get(0)}`).toBe('kept')
  await again.close()
  await storage.close()
})
