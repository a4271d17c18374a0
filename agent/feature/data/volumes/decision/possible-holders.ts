import type { Membership } from '../../../../../mesh/identity/membership.ts'

/** A node rejoins before its agent reports its volumes, and it may fail in between. */
const returningMs = 24 * 3600_000

/**
 * The nodes that may have a volume's newest data although no object names them: a restored state does not know which former members
 * became holders later. While one is awaited, those that have returned are left out, because asking them could not end the wait.
 */
export function possibleHolders(
  { awaited, former, members }: Pick<Membership, 'awaited' | 'former' | 'members'>,
  nowMs: number,
): string[] {
  const absent = awaited.filter(({ role }) => role !== 'edge')
  const returned = members.filter(
    ({ name, joinedMs }) => nowMs - joinedMs < returningMs && former.some(({ member }) => member.name === name),
  )
  return (absent.length > 0 ? absent : returned).map(({ name }) => name)
}
