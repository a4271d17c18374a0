import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../clock/clock.ts'
import { PrefixMirror } from './prefix-mirror.ts'
import type { StoreEvent } from './store.ts'
import { MemoryStore } from './test/memory.ts'

let store: MemoryStore
let counter: number
/** What the follower has told, one line each. */
let told: string[]
let keys: Set<string>
let seen: { revision: number; resolve(): void } | undefined

beforeEach(() => {
  store = new MemoryStore({ clock: systemClock, maxEvents: 10 })
  ;[counter, told, keys, seen] = [0, [], new Set(), undefined]
})
afterEach(() => store.close())

const put = (key: string) =>
  store.commit({
    id: { origin: 'test', counter: ++counter },
    class: 'durable',
    author: { user: 'alice', peer: 'n1' },
    preconditions: [],
    changes: [{ key, value: Buffer.from('x') }],
  })

function reached(revision: number): void {
  if (seen !== undefined && revision >= seen.revision) seen.resolve()
}

/** Resolves when the follower has taken in this revision. */
const taken = (revision: number) => new Promise<void>((resolve) => (seen = { revision, resolve }))

const follow = () =>
  PrefixMirror.start({
    store,
    prefix: 'a/',
    async load() {
      const { entries, revision } = await store.list('a/')
      told.push('loaded')
      keys = new Set(entries.map(({ key }) => key))
      reached(revision)
      return revision
    },
    apply(events: StoreEvent[], revision) {
      for (const { key } of events) keys.add(key)
      reached(revision)
    },
    failed: (error) => told.push((error as Error & { code: string }).code),
    closed() {
      told.push('closed')
      seen?.resolve()
    },
  })

test('has what is there, what comes, and what it missed', async () => {
  await put('a/1')
  const follower = await follow()
  const second = taken(2)
  await put('a/2')
  await second
  expect([...keys]).toEqual(['a/1', 'a/2'])
  // More at once than the store keeps events.
  const last = taken(52)
  await Promise.all(Array.from({ length: 50 }, (_, index) => put(`a/${index + 3}`)))
  await last
  expect(keys.size).toBe(52)
  expect(told).toEqual(['loaded', 'Compacted', 'loaded'])
  await follower.stop()
})

test('ends with the store, and says so', async () => {
  await follow()
  const end = taken(1)
  await store.close()
  await end
  expect(told).toEqual(['loaded', 'closed'])
})
