import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The host user IDs of a pod with a user namespace (`hostUsers: false`). The pod's root is `firstId`. */
export interface UserRange {
  firstId: number
  count: number
}

const count = 65_536
/** Above the ranges of systemd's containers and of `/etc/subuid`, and below 2^31. */
const firstRange = 29_000
const ranges = 3700

/**
 * The pod's ID range, unique on this node and stored in the pod's directory.
 * @param directory contains one directory per pod UID
 */
export function userRangeOf(directory: string, uid: string): UserRange {
  const known = numberOf(directory, uid)
  if (known !== undefined) return rangeOf(known)
  const taken = new Set(readdirSync(directory).map((other) => numberOf(directory, other)))
  const free = Array.from({ length: ranges }, (_, number) => number).filter((number) => !taken.has(number))
  if (free.length === 0) throw new Error(`all ${ranges} user ID ranges of this node are in use: delete finished pods`)
  // Scattered like the kubelet's, so that a pod rarely gets the IDs of its predecessor or of a pod on another node.
  const number = free[Bun.hash.crc32(uid) % free.length]!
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
