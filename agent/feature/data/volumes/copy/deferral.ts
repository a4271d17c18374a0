/** Which changes to a ledger need no write of their own. DESIGN.md lists what a power cut then leaves. Pure. */
import { namesOf } from '../decision/lineage.ts'
import { lagSeconds } from './lag.ts'
import type { Ledger } from './ledger.ts'

/** A deferred change is written with the next other change, or after this time. Longer than an interval of 10 s. */
export const deferMs = 15_000

/** Leaves out the fields that `mayDefer` examines. A change to any other field is written at once. */
function essentials({ versions, head, settled, freshness, primary, ...rest }: Ledger): unknown[] {
  // The other volumes of a set rely on this volume's progress.
  const isInSet = versions.some(({ set }) => set)
  return [rest, freshness?.epoch, primary?.epoch, primary?.copies, (isInSet || !primary) && head, isInSet && settled]
}

export function mayDefer(stored: Ledger, next: Ledger): boolean {
  if (!Bun.deepEquals(essentials(stored), essentials(next))) return false
  // A version is stored before it is sent, because it becomes `pending` in `copies`.
  if (next.primary) return true
  const newest = next.versions.at(-1)
  const listed = namesOf(stored.versions)
  if (!newest || newest.name !== listed.at(-1) || next.versions.some(({ name }) => !listed.includes(name))) return false
  const { freshness } = next
  // A running transfer notes its lag without a current version.
  if (!freshness?.current) return false
  // After a restart, a copy must not wrongly believe that it is current. The write also tests the disk before an idle volume's handover.
  if (!stored.freshness || stored.freshness.current === newest.name) return false
  // A long lag can prevent a failover, so its start and its end are both stored.
  return [stored.freshness, freshness].every((known) => lagSeconds(known, newest) * 1000 <= deferMs)
}
