/** One transaction must not harm the others in its block. */
import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../clock/clock.ts'
import { compactStorageLevel } from '../../log/codec/feature-level.ts'
import { openLoneVoter, testVoter } from '../../log/test/lone-voter.ts'
import { silentLogger } from '../../logger/logger.ts'
import { encodeTransaction } from '../operation.ts'
import { put } from '../test/put.ts'
import { ReplicatedStore } from './replicated.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-shared-blocks-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

async function open(name: string, options: Partial<Parameters<typeof ReplicatedStore.open>[0]> = {}) {
  const shared = { clock: systemClock, logger: silentLogger }
  const log = await openLoneVoter({ directory: join(root, name), ...testVoter, ...shared })
  const store = await ReplicatedStore.open({ log, viewFile: join(root, `${name}.sqlite`), ...shared, ...options })
  await log.raiseFeatureLevel(compactStorageLevel)
  return { log, store, close: () => store.close().then(() => log.close()) }
}

test('a block that failed halfway is applied whole after a restart', async () => {
  const changed = (read: (key: string) => unknown): void => {
    if (read('c')) throw new Error('the observer failed')
  }
  const failing = await open('halfway', { observer: { prefix: 'c', changed } })
  await failing.store.commit(put('a', ''))
  await Promise.allSettled(['b', 'c'].map((key) => failing.log.propose(encodeTransaction(put(key, '')))))
  await failing.close()
  const { store, close } = await open('halfway')
  const { entries } = await store.list('').finally(close)
  expect(entries.map(({ key, revision }) => key + revision)).toEqual(['a1', 'b2', 'c3'])
})

test('refused writes that exceed the size limit displace only the oldest history', async () => {
  const { store, close } = await open('refused', { retention: { durableBytes: 85_000 } })
  for (let round = 0; round < 10; round++) {
    const refused = put('k', 'x'.repeat(10_000), { preconditions: [{ key: 'absent', revision: 1 }] })
    await Promise.allSettled([store.commit(put('k', '')), store.commit(refused)])
  }
  await store.retain().finally(close)
  expect(store.compacted).toBe(2)
})

test('the history of a key shows nothing else from its block', async () => {
  const { log, store, close } = await open('tenants')
  const users = ['ann', 'bob', 'cy']
  const { length } = log
  await Promise.all(users.map((user) => store.commit(put(`${user}/k`, user, { author: { user, peer: '' } }))))
  expect(log.length).toBe(length + 1)
  const found = await store.past.before(store.revision + 1, 10, [{ from: 'bob/', to: 'bob/~' }])
  const operations = await Promise.all(found.map((position) => store.past.read(position))).finally(close)
  expect(operations).toMatchObject([{ author: { user: 'bob' }, changes: [{ key: 'bob/k' }] }])
})
