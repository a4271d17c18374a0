import type { Operation, Put } from '../backend.ts'
import { blockIndexOf } from '../core-keys.ts'

/** Asking a smaller array for its `buffer` makes JavaScriptCore allocate one. */
const largeBytes = 1024

/** Large immutable values are kept as they are, unless that would keep a much larger buffer alive. */
function needsCopy(operation: Operation): operation is Put {
  if (operation.kind !== 'put') return false
  const { key, value, payload } = operation
  if (value.byteLength < largeBytes || (payload === undefined && blockIndexOf(key) === undefined)) return true
  return value.buffer.byteLength > 2 * value.byteLength
}

/** The operations with values that the store may keep. All copies share one buffer. */
export function owned(operations: Operation[]): Operation[] {
  let total = 0
  for (const operation of operations) if (needsCopy(operation)) total += operation.value.byteLength
  const values = Buffer.allocUnsafeSlow(total)
  const { buffer } = values
  let at = 0
  return operations.map((operation) => {
    if (!needsCopy(operation)) return operation
    const { kind, key, value, payload } = operation
    const { byteLength } = value
    values.set(value, at)
    at += byteLength
    // Faster than Buffer's subarray.
    return { kind, key, value: new Uint8Array(buffer, at - byteLength, byteLength), payload }
  })
}
