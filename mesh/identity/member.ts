import b4a from 'b4a'
import type { PeerAddresses, PeerKey, Role } from '../link/links.ts'
import type { DiscoveryInfo } from '../link/single-points-of-failure.ts'

/** One node of the cluster, as all know it. Fields only get added. */
export interface Member {
  format: 1
  key: PeerKey
  name: string
  role: Role
  /** From 0; its addresses follow from it. No other member has it. */
  number: number
  joinedMs: number
  /** The token it came by; none for the founder. */
  token?: string
  /** An edge node's site: from its token, and later wherever the leader finds it. The node cannot change it. */
  site?: string
}

/** A token as the cluster knows it: never its secret. Kept for a while when it is over, so that its holder is told why. */
export interface TokenRecord {
  format: 1
  /** Public key of the token's key pair, hex. */
  key: string
  createdMs: number
  expiresMs: number
  maxUses: number
  uses: number
  isRevoked?: true
  /** Absent if the token admits full peers. */
  role?: 'edge'
  /** The site of the edge nodes that it admits. */
  site?: string
}

/** How long the record of an expired token is kept. */
export const expiredTokenRetentionMs = 7 * 24 * 3600_000

/** Where a member said it may be reached. */
export interface MemberAddresses extends PeerAddresses {
  format: 1
  /** How it can be found again. Absent in records that an earlier release stored. */
  finding?: MemberDiscovery
}

/** How a member can be discovered, in addition to its addresses. */
export interface MemberDiscovery extends Omit<DiscoveryInfo, 'name' | 'key'> {
  /** Always written. Release 0.6.0 keeps all links open and writes each Lease unless every member has it. */
  isQuiet?: boolean
  /** The name that its operator gave to its site. */
  site?: string
  /** Identifies its default router; see `readRouterId`. */
  router?: string
}

/** Prefixes and keys in the store. Names and numbers have keys of their own, so that no two members get the same. */
export const stateKeys = {
  all: 'mesh/',
  members: 'mesh/members/',
  tokens: 'mesh/tokens/',
  addresses: 'mesh/addresses/',
  member: (key: PeerKey) => `mesh/members/${key}`,
  /** Edge nodes are stored apart from the full peers, so that code which does not ask for them never trusts one. */
  edges: 'mesh/edges/',
  edge: (key: PeerKey) => `mesh/edges/${key}`,
  name: (name: string) => `mesh/names/${name}`,
  number: (number: number) => `mesh/numbers/${number}`,
  token: (key: string) => `mesh/tokens/${key}`,
  voters: 'mesh/voters',
  sites: 'mesh/sites',
  addressesOf: (key: PeerKey) => `mesh/addresses/${key}`,
  keyring: 'mesh/keyring/',
  rotation: 'mesh/keyring/rotation',
  sealedKeys: 'mesh/keyring/sealed',
  addedRecoveryKey: 'mesh/keyring/recovery',
  keyProgressOf: (key: PeerKey) => `mesh/key-progress/${key}`,
  quarantineOf: (key: PeerKey) => `mesh/quarantine/${key}`,
  former: 'mesh/former/',
  formerOf: (key: PeerKey) => `mesh/former/${key}`,
  removals: 'mesh/removals/',
  removalOf: (key: PeerKey) => `mesh/removals/${key}`,
  gone: 'mesh/gone/',
  goneOf: (key: PeerKey) => `mesh/gone/${key}`,
}

/** The key of a member's record in the store. */
export const recordKeyOf = ({ role, key }: Member): string =>
  role === 'edge' ? stateKeys.edge(key) : stateKeys.member(key)

/** The number of voters that the operator has asked for. */
export interface DesiredVoters {
  format: 1
  wanted: number
}

/** The site of each member, for placing the voters. */
export interface MemberSites {
  format: 1
  sites: Record<PeerKey, string | undefined>
  home?: string
  /** The failure domains over which the voters spread. Absent unless there are three. */
  zones?: Record<PeerKey, string>
}

/** The leader has not seen this member for a while, and told so then; see `Absence`. */
export interface Gone {
  format: 1
  toldMs: number
}

export function encodeRecord<T extends { format: 1 }>(record: T): Uint8Array {
  return Buffer.from(JSON.stringify(record))
}

/** A record of this build's format; undefined for one of a newer build, which the feature level keeps away. */
export function decodeRecord<T extends { format: 1 }>(value: Uint8Array): T | undefined {
  const record = JSON.parse(b4a.toString(value)) as T
  return record.format === 1 ? record : undefined
}

/** The reason why a token is not valid at this time, or undefined if it is valid. */
export function tokenError(token: TokenRecord | undefined, nowMs: number): string | undefined {
  if (token === undefined)
    return 'this cluster does not know the token: create a token with skein token add on a member'
  if (token.isRevoked) return 'the token was revoked: create a new token with skein token add on a member'
  if (token.expiresMs <= nowMs) {
    return `the token expired at ${new Date(token.expiresMs).toISOString()}: create a new token with skein token add`
  }
  if (token.uses < token.maxUses) return undefined
  return `the token was for ${token.maxUses === 1 ? 'one node' : `${token.maxUses} nodes`} and is used up: create a new token with skein token add`
}

/** The lowest number that no member has. */
export function freeNumber(members: Iterable<Member>): number {
  const taken = new Set([...members].map(({ number }) => number))
  for (let number = 0; ; number++) {
    if (!taken.has(number)) return number
  }
}

/** `server`, `server-2`, `server-3`: the first that nobody has. */
export function freeName(name: string, members: Iterable<Member>): string {
  const taken = new Set([...members].map((member) => member.name))
  for (let n = 2; ; n++) {
    const proposal = `${name}-${n}`
    if (!taken.has(proposal)) return proposal
  }
}
