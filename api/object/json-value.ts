/** JSON values: keys that may have any name, copying, comparing. */

import { LongNumber } from './long-number.ts'

export type JsonObject = Record<string, unknown>

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof LongNumber)
}

/** `__proto__` is an ordinary key in JSON: assigning to it would set the prototype. */
export function setOwn(object: JsonObject, key: string, value: unknown): void {
  Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true })
}

/** Sets a key that may have any name. */
export function setKey(object: JsonObject, key: string, value: unknown): void {
  if (key === '__proto__') setOwn(object, key, value)
  else object[key] = value
}

/** The value of an own key; undefined also for names that every JavaScript object knows. */
export function getKey(object: JsonObject, key: string): unknown {
  return Object.hasOwn(object, key) ? object[key] : undefined
}

export function copyJson<T>(value: T): T {
  if (Array.isArray(value)) return value.map((item) => copyJson(item)) as T
  if (!isObject(value)) return value
  const copy: JsonObject = {}
  for (const key of Object.keys(value)) setKey(copy, key, copyJson(value[key]))
  return copy as T
}

/** Text of JSON as Go writes it, which may stand in HTML. */
export function goJson(value: unknown): string {
  const escaped = (sign: string) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value).replaceAll(/[<>&\u2028\u2029]/g, escaped)
}

/** The order of keys does not matter, and a key that is undefined is absent. */
export function isEqualJson(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (Array.isArray(a)) {
    return Array.isArray(b) && a.length === b.length && a.every((item, index) => isEqualJson(item, b[index]))
  }
  // A plain number above 2^53 is read back as a LongNumber with the same digits.
  if (a instanceof LongNumber || b instanceof LongNumber) return JSON.stringify(a) === JSON.stringify(b)
  if (!isObject(a) || !isObject(b)) return false
  let count = 0
  for (const key of Object.keys(a)) {
    if (a[key] === undefined) continue
    if (!isEqualJson(a[key], getKey(b, key))) return false
    count++
  }
  for (const key of Object.keys(b)) if (b[key] !== undefined) count--
  return count === 0
}
