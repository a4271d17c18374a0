/** A branch revision is 2^52 plus an opening's number (22 bits), its primary's number (10 bits) and a counter (20 bits). */
import type { Revision } from '../store/store.ts'

const firstRevision = 2 ** 52
export const revisionsPerOpening = 2 ** 20
const primaryNumbers = 2 ** 10
const stride = revisionsPerOpening * primaryNumbers

/** The first revision of the opening that follows `seen`, which is any branch revision, or 0. */
export function nextStart(seen: Revision, primaryNumber: number): Revision {
  const opening = Math.floor(Math.max(0, seen - firstRevision) / stride) + 1
  const start = firstRevision + opening * stride + (primaryNumber % primaryNumbers) * revisionsPerOpening
  if (!Number.isSafeInteger(start)) throw new Error('this site has used all of its 4 million branch openings')
  return start
}

/** The random part keeps ids unique when a node's disk is restored from an older copy. */
export function journalId(start: Revision, primary: string, random: number): string {
  const opening = Math.floor((start - firstRevision) / stride)
  return `${opening}-${primary.slice(0, 12)}-${Math.floor(random * 2 ** 32).toString(16)}`
}
