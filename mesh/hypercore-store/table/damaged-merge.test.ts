import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { failureOf } from '../../../test/lab/failure.ts'
import { filesWithMarker } from '../../../test/lab/marker-search.ts'
import type { Operation } from '../backend.ts'
import type { Damage } from '../damage.ts'
import { LogStore } from '../engine/log-store.ts'

const root = mkdtempSync(join(tmpdir(), 'hypercore-store-damage-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const blockKey = (index: number): string => String.fromCharCode(4, 0, 3, index)
const markerOf = (index: number): string => `the block ${index} begins`
const putOf = (key: string, text: string): Operation => ({ kind: 'put', key, value: Buffer.from(text) })
const remove = (index: number): Operation => ({ kind: 'delete', key: blockKey(index) })

/** Twelve values, of which the fifth is damaged. At the default size, it shares its table block with the next three. */
async function openDamaged({ valueBytes = 20_000, keyOf = blockKey } = {}) {
  const directory = mkdtempSync(join(root, 'store-'))
  const found: Damage[] = []
  const store = new LogStore(directory, { onDamage: (damage) => found.push(damage) })
  await store.open()
  const merge = (...operations: Operation[]) => store.write(operations, false).then(() => store.compact())
  const files = () => filesWithMarker(directory, markerOf(4))
  const flipBit = (): void => {
    const file = join(directory, files()[0]!)
    const bytes = readFileSync(file)
    bytes[bytes.indexOf(markerOf(4)) + 100]! ^= 1
    writeFileSync(file, bytes, { flag: 'r+' })
  }
  await merge(...Array.from({ length: 12 }, (_, at) => putOf(keyOf(at), markerOf(at).padEnd(valueBytes))))
  flipBit()
  const read = async (index: number) => (await store.get(keyOf(index)))?.toString().trim()
  return { store, found, merge, files, flipBit, read, [Symbol.asyncDispose]: () => store.close() }
}

test('a merge reports a damaged block and keeps its bytes, while any of its keys is not deleted', async () => {
  await using damaged = await openDamaged()
  await damaged.merge(remove(3), remove(4), remove(6), remove(8))
  expect(damaged.found).toMatchObject([{ keys: { first: blockKey(4), last: blockKey(7) } }])
  expect(await Promise.all([2, 3, 8, 9].map(damaged.read))).toEqual([markerOf(2), undefined, undefined, markerOf(9)])
  expect(await failureOf(damaged.read(5))).toMatchObject({ code: 'EDAMAGED' })
  damaged.flipBit()
  expect(await damaged.read(5)).toBe(markerOf(5))
})

test.each<[number, Operation]>([
  [20_000, { kind: 'deleteRange', start: blockKey(4), end: blockKey(8) }],
  [70_000, remove(4)],
])(
  'a merge drops a damaged block that was deleted and written again (values of %d bytes)',
  async (valueBytes, deletion) => {
    await using damaged = await openDamaged({ valueBytes })
    await damaged.merge(deletion, putOf(blockKey(4), 'again'))
    expect([damaged.files(), damaged.found]).toEqual([[], []])
    expect(await Promise.all([3, 4, 8].map(damaged.read))).toEqual([markerOf(3), 'again', markerOf(8)])
  },
)

test('a merge fails instead of losing a newer value among the damaged keys', async () => {
  await using damaged = await openDamaged()
  expect(await failureOf(damaged.merge(putOf(blockKey(5), 'newer')))).toMatchObject({ code: 'EDAMAGED' })
  expect(await damaged.read(5)).toBe('newer')
})

test("a merge fails on damage to anything but a core's blocks", async () => {
  await using damaged = await openDamaged({ keyOf: (at) => `k${at}` })
  expect(await failureOf(damaged.merge(putOf('k2', '')))).toMatchObject({ code: 'EDAMAGED' })
})

test('a scan that ends before a damaged block does not read it', async () => {
  await using damaged = await openDamaged()
  const view = damaged.store.view()
  expect(await view.scan({ start: '', end: blockKey(4) }, false).next(9)).toHaveLength(4)
  expect(await view.scan({ start: blockKey(8), end: undefined }, true).next(9)).toHaveLength(4)
  view.release()
})
