import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compactStorageLevel } from '../../log/codec/feature-level.ts'
import { openLoneVoter, testVoter } from '../../log/test/lone-voter.ts'
import { silentLogger } from '../../logger/logger.ts'
import { storeContract } from '../test/contract.ts'
import { put } from '../test/put.ts'
import { ReplicatedStore } from './replicated.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-store-test-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

function virtualClock() {
  let nowMs = 1_000_000
  return {
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    advance(ms: number) {
      nowMs += ms
    },
  }
}

async function open(directory: string, clock = virtualClock()) {
  const logger = silentLogger
  const log = await openLoneVoter({ directory: join(directory, 'log'), ...testVoter, clock, logger })
  const store = await ReplicatedStore.open({ log, viewFile: join(directory, 'view.sqlite'), clock, logger })
  return { log, store, clock }
}

const text = (value: Uint8Array | undefined) => value && Buffer.from(value).toString()

for (const level of [1, compactStorageLevel])
  storeContract(`ReplicatedStore over one voter at feature level ${level}`, async () => {
    const { log, store, clock } = await open(mkdtempSync(join(root, 'contract-')))
    await log.raiseFeatureLevel(level)
    return {
      store,
      async advance(ms) {
        clock.advance(ms)
        await store.expire()
      },
      dispose: () => log.close(),
    }
  })

test('after a restart everything is there: values, revisions, history, the ids seen', async () => {
  const directory = mkdtempSync(join(root, 'restart-'))
  const first = await open(directory)
  const once = put('a', '1')
  const committed = await first.store.commit(once)
  await first.store.commit(put('a', '2'))
  await first.store.commit(put('b', '1'))
  await first.store.commit(put('b', null))
  const refused = put('a', 'x', { preconditions: [{ key: 'a', revision: 0 }] })
  expect(await first.store.commit(refused).catch((error) => error)).toMatchObject({ code: 'PreconditionFailed' })
  const { revision } = first.store
  await first.store.close()
  await first.log.close()

  const second = await open(directory)
  expect(second.store.revision).toBe(revision)
  expect(text((await second.store.get('a'))?.value)).toBe('2')
  expect(await second.store.get('b')).toBeUndefined()
  expect(text((await second.store.get('a', committed.revision))?.value)).toBe('1')
  expect((await second.store.history('b')).length).toBe(2)
  expect(await second.store.commit(once)).toEqual(committed)
  expect(await second.store.commit(refused).catch((error) => error)).toMatchObject({ code: 'PreconditionFailed' })
  expect(second.log.term).toBe(first.log.term + 1)
  await second.store.close()
  await second.log.close()
})

test('kill -9 while writing: everything acknowledged is there', async () => {
  const directory = mkdtempSync(join(root, 'kill-'))
  const child = Bun.spawn([process.execPath, join(import.meta.dir, '../test/crash-writer.ts'), directory], {
    stdout: 'pipe',
  })
  let acknowledged = 0
  let rest = ''
  for await (const chunk of child.stdout) {
    const lines = (rest + Buffer.from(chunk).toString()).split('\n')
    rest = lines.pop()!
    for (const line of lines) acknowledged = Number(line)
    if (acknowledged > 300) child.kill('SIGKILL')
  }
  await child.exited
  expect(acknowledged).toBeGreaterThan(300)
  const { store, log } = await open(directory)
  const { entries } = await store.list('k/')
  const present = new Set(entries.map((entry) => entry.key))
  for (let index = 1; index <= acknowledged; index++) expect(present.has(`k/${index}`)).toBe(true)
  await store.close()
  await log.close()
}, 120_000)
