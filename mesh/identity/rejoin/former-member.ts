/** What a restored or recovered cluster knows of the members that it had before. Pure. See ../DESIGN.md. */
import type { PeerKey } from '../../link/links.ts'
import type { Revision } from '../../store/store.ts'
import { decodeRecord, encodeRecord, freeNumber, type Member, stateKeys } from '../member.ts'

/** It gives no access. Fields only get added. */
export interface FormerMember {
  format: 1
  member: Member
  /** The revision of the state from which the cluster continued without this member. */
  revision: Revision
  /** It was quarantined in that state, so only a join token admits it. */
  wasQuarantined?: true
  invitation?: StoredInvitation
  report?: MemberReport
  /** It has rejoined. The record stays for its report. */
  hasReturned?: true
}

/** Both values are hex, and neither is secret. See invitation.ts. */
export interface StoredInvitation {
  /** Shows the former member that the holder of the recovery key wants it in this cluster. */
  proof: string
  /** Shows the cluster that the invitation was stored since the last key rotation. */
  stamp: string
}

/** What a former member said when it last asked to rejoin. It may be a lie, so it can only withhold access. */
export interface MemberReport {
  /** The revision of its own state. */
  revision: Revision
  /** Former members that were removed or quarantined in its newer state. */
  removed: PeerKey[]
  /** Why it did not accept its invitation. */
  declined?: string
}

/** The former members whose newer state no longer has this node. */
export function removalWitnesses(all: readonly FormerMember[], key: PeerKey): string[] {
  return all.filter(({ report }) => report?.removed.includes(key)).map(({ member }) => member.name)
}

/** The report of a node that has `nodes` as members at `revision`. */
export function reportOf(
  all: readonly FormerMember[],
  reporter: FormerMember,
  { revision, nodes, declined }: { revision: Revision; nodes: readonly PeerKey[]; declined?: string },
): MemberReport {
  // An older state lacks the nodes that joined later, and every state lacks those of an earlier restore.
  const known = revision > reporter.revision ? all.filter((former) => former.revision === reporter.revision) : []
  const removed = known.map(({ member }) => member.key).filter((key) => !nodes.includes(key))
  return { revision, removed, declined }
}

function readable<T extends { format: 1 }>(value: Uint8Array): T | undefined {
  try {
    return decodeRecord<T>(value)
  } catch {
    // One invalid record must not prevent a restore. Its node can join with a token.
    return undefined
  }
}

/** Collects the membership of a state that is being restored, and turns it into former members. */
export class FormerMembers {
  readonly #members: Member[] = []
  readonly #awaited: FormerMember[] = []
  readonly #keys = new Set<string>()

  /** The options of `importImage` for a cluster that continues on the node `ownName`. Entries in `kept` stay as they are. */
  rewrite(ownName: string, kept: ReadonlySet<string> = new Set()) {
    return {
      drops: (key: string, value: Uint8Array): boolean => {
        // The number of voters is a setting, and names no member.
        if (!key.startsWith(stateKeys.all) || key === stateKeys.voters || kept.has(key)) return false
        if (key.startsWith(stateKeys.removals)) return false
        this.#note(key, value)
        return true
      },
      adds: (revision: Revision) =>
        this.#records(revision)
          .filter(({ member }) => member.name !== ownName)
          .map((former) => ({ key: stateKeys.formerOf(former.member.key), value: encodeRecord(former) })),
    }
  }

  /** After the import: the number that this name had, or one that no former member needs. */
  numberOf(name: string): number {
    const nodes = this.#records(0).map(({ member }) => member)
    return nodes.find((node) => node.name === name)?.number ?? freeNumber(nodes)
  }

  #note(key: string, value: Uint8Array): void {
    this.#keys.add(key)
    if (key.startsWith(stateKeys.members) || key.startsWith(stateKeys.edges)) {
      const member = readable<Member>(value)
      if (member !== undefined) this.#members.push(member)
    } else if (key.startsWith(stateKeys.former)) {
      const former = readable<FormerMember>(value)
      if (former !== undefined && !former.hasReturned) this.#awaited.push(former)
    }
  }

  #records(revision: Revision): FormerMember[] {
    const stillAwaited = this.#awaited.filter(({ member }) => !this.#members.some(({ name }) => name === member.name))
    return [
      ...this.#members.map((member): FormerMember => {
        const isQuarantined = this.#keys.has(stateKeys.quarantineOf(member.key))
        return { format: 1, member, revision, wasQuarantined: isQuarantined || undefined }
      }),
      ...stillAwaited.map((former) => ({ ...former, invitation: undefined })),
    ]
  }
}
