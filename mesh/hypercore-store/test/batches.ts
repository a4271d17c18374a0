import { core as keys } from 'hypercore-storage/lib/keys.js'
import { Random } from '../../../test/random/random.ts'
import type { Operation } from '../backend.ts'

/** Batch `number` of a row that is the same every time. It puts its number under 'number'. */
export function batchOf(number: number): Operation[] {
  const random = new Random(number)
  const key = (): string => `key ${String(random.below(300)).padStart(3, '0')}`
  const operations: Operation[] = [{ kind: 'put', key: 'number', value: Buffer.from(String(number)) }]
  for (let count = 1 + random.below(8); count > 0; count--) {
    const dice = random.below(10)
    if (dice < 7) {
      const size = random.chance(1 / 10) ? 4096 : random.below(600)
      operations.push({ kind: 'put', key: key(), value: Buffer.alloc(size, number) })
    } else if (dice < 9) operations.push({ kind: 'delete', key: key() })
    else {
      const [start, end] = [key(), key()].sort()
      operations.push({ kind: 'deleteRange', start: start!, end: end! })
    }
  }
  return [...operations, ...logOperations(number)]
}

/** The key of a block of the first core. */
export function blockKey(index: number): string {
  return keys.block(0, index).toString('latin1')
}

function payloadOf(number: number): Buffer {
  return Buffer.alloc(new Random(number).below(2500), `payload ${number} `)
}

/** What a voter does: it stores an entry, repeats its payload in a block a little later, and deletes old entries and blocks. */
export function logOperations(number: number): Operation[] {
  const entryKey = (index: number): string => `\xf0${String(index).padStart(6, '0')}`
  const valueWith = (header: string, index: number): Buffer => Buffer.concat([Buffer.from(header), payloadOf(index)])
  const payload = { block: number + 2, sizeBytes: payloadOf(number + 2).byteLength }
  // Some blocks differ from what was announced, as after a truncation of the Raft log.
  const block = number % 11 === 0 ? Buffer.alloc(2500, number) : valueWith('block', number)
  const operations: Operation[] = [
    { kind: 'put', key: entryKey(number + 2), value: valueWith('an entry', number + 2), payload },
    { kind: 'put', key: blockKey(number), value: block },
  ]
  if (number % 5 === 0) operations.push({ kind: 'deleteRange', start: entryKey(0), end: entryKey(number) })
  const random = new Random(number + 1)
  const old = random.below(number)
  if (number % 67 === 0) operations.push({ kind: 'delete', key: blockKey(old) })
  if (number % 97 === 0) operations.push({ kind: 'deleteRange', start: blockKey(old), end: blockKey(old + 60) })
  return operations
}

/** Applies operations to a model of the store. */
export function applyTo(content: Map<string, string>, operations: Operation[]): void {
  for (const operation of operations) {
    if (operation.kind === 'put') content.set(operation.key, Buffer.from(operation.value).toString('latin1'))
    else if (operation.kind === 'delete') content.delete(operation.key)
    else for (const key of content.keys()) if (key >= operation.start && key < operation.end) content.delete(key)
  }
}

/** What the batches from 1 to `number` make. */
export function contentAfter(number: number): Map<string, string> {
  const content = new Map<string, string>()
  for (let batch = 1; batch <= number; batch++) applyTo(content, batchOf(batch))
  return content
}
