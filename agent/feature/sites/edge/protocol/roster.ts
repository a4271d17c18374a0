import { createHash } from 'node:crypto'
import type { Member } from '../../../../../mesh/identity/member.ts'
import type { RemovalNotice } from '../../../../../mesh/identity/removal/notice.ts'
import type { PeerAddresses, PeerKey } from '../../../../../mesh/link/links.ts'
import type { FamilyRanges } from '../../../../network/address/cluster-ranges.ts'

/** What edge nodes know of a member. */
export interface RosterEntry {
  member: Omit<Member, 'token'>
  addresses: PeerAddresses
  /** It can be reached from other networks, so it can relay. */
  listens?: boolean
}

/** All members, by member number. */
export interface Roster {
  /** The store revision at which it was read. */
  revision: number
  entries: RosterEntry[]
  /** Set if the cluster gained IPv6 after it was created. */
  addedRanges?: FamilyRanges
  /** Only in an edge node's own copy, which verifies an invitation with it. See `PeerMessage.recoveryPublicKey`. */
  recoveryPublicKey?: string
  /** Only in an edge node's own copy. */
  removals?: Removals
}

/** The key that verifies an edge node's own removal notice, and the notices that it delivers to other nodes. */
export interface Removals {
  key: string
  notices: RemovalNotice[]
}

/** A whole roster, or the entries that differ from the roster with the digest `base`. */
export interface RosterUpdate extends Roster {
  base?: string
  removed?: PeerKey[]
}

export function digestOf({ entries, addedRanges }: Roster): string {
  return createHash('sha256')
    .update(JSON.stringify(addedRanges ? [entries, addedRanges] : entries))
    .digest('base64url')
    .slice(0, 11)
}

export function rosterDelta(before: Roster, after: Roster): RosterUpdate {
  const known = new Set(before.entries.map((entry) => JSON.stringify(entry)))
  const kept = new Set(after.entries.map(({ member }) => member.key))
  return {
    revision: after.revision,
    base: digestOf(before),
    addedRanges: after.addedRanges,
    entries: after.entries.filter((entry) => !known.has(JSON.stringify(entry))),
    removed: before.entries.map(({ member }) => member.key).filter((key) => !kept.has(key)),
  }
}

/** Undefined if the update has another base, or is older: a lagging peer must not bring back a removed member. */
export function updatedRoster(
  present: Roster,
  { revision, entries, addedRanges, base, removed = [] }: RosterUpdate,
): Roster | undefined {
  if (revision < present.revision) return undefined
  if (base === undefined) return { revision, entries, addedRanges }
  if (base !== digestOf(present)) return undefined
  const replaced = new Set([...removed, ...entries.map(({ member }) => member.key)])
  const all = [...present.entries.filter(({ member }) => !replaced.has(member.key)), ...entries]
  return { revision, addedRanges, entries: all.sort((a, b) => a.member.number - b.member.number) }
}
