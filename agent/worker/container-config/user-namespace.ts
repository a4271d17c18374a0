import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Users of the host, by whose ids a pod with users of its own (`hostUsers: false`) is known outside: its root is `firstId`. */
export interface UserRange {
  firstId: number
  count: number
}

const count = 65_536
/** Above those of systemd's containers and of people's own (`/etc/subuid`), below 2^31. */
const firstRange = 29_000

/**
 * The range of a pod, which no other pod of this node has; kept in the pod's folder until that goes.
 * @param directory holds one folder a pod uid
 */
export function userRangeOf(directory: string, uid: string): UserRange {
  const known = numberOf(directory, uid)
  if (known !== undefined) return rangeOf(known)
  const taken = new Set(readdirSync(directory).map((other) => numberOf(directory, other)))
  let number = 0
  while (taken.has(number)) number++
  mkdirSync(join(directory, uid), { recursive: true, mode: 0o750 })
  writeFileSync(fileOf(directory, uid), String(number), { mode: 0o600 })
  return rangeOf(number)
}

const rangeOf = (number: number): UserRange => ({ firstId: (firstRange + number) * count, count })
const fileOf = (directory: string, uid: string) => join(directory, uid, 'user-range')

function numberOf(directory: string, uid: string): number | undefined {
  try {
    return Number.parseInt(readFileSync(fileOf(directory, uid), 'utf8'), 10)
  } catch {
    return undefined
  }
}
