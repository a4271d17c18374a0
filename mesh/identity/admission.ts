import type { PeerKey, Role } from '../link/links.ts'
import type { Change, Precondition } from '../store/store.ts'
import type { Keyring } from './keyring.ts'
import {
  encodeRecord,
  expiredTokenRetentionMs,
  freeName,
  freeNumber,
  type Member,
  recordKeyOf,
  stateKeys,
  type TokenRecord,
  tokenError,
} from './member.ts'
import type { Attempt, Membership } from './membership.ts'
import type { FormerMember } from './rejoin/former-member.ts'
import { type RemovalNotice, signNotice } from './removal/notice.ts'

/** A node that wants to be a member, its key proved. */
export interface Applicant {
  key: PeerKey
  name: string
  /** Public key of the token that it came by. */
  token: string
  /** It may take the place of a member of its name that is gone. */
  replace: boolean
  /** The role that it expects; by default a full peer. The token's record decides. */
  role?: Role
  /** What the cluster knows of its name. Undefined if the name is new. */
  nameUse?: NameUse
}

/** A name comes with the site and the data of the node that had it, even after that node was removed. */
export interface NameUse {
  site?: string
  /** The site gives its nodes secrets, so an edge node needs a token for that site. */
  isRestricted?: boolean
}

/** Why a node cannot be a member, in words for the person who started it. Nothing was changed. */
interface AdmissionRefusal {
  refused: string
}

/** Why not yet: the node goes on asking. */
interface AdmissionDelay {
  later: string
}

export type Admission = { member: Member } | AdmissionRefusal | AdmissionDelay

/** Signs the notice for a node that is removed or replaced. Without a keyring there is no notice. */
interface Signer {
  nowMs: number
  keyring?: Keyring
}

/** Beyond this number, the oldest notice is deleted. */
const maxNotices = 256

/** What is known of members' lives where the applicant asked. */
interface Liveness extends Signer {
  /** Undefined while that is being checked. */
  isAlive(key: PeerKey): boolean | undefined
  /** Why the cluster has no room for a node with this number, if it has none. */
  refusalOfNumber?(number: number): string | undefined
}

/**
 * Takes a node in: in one transaction the token's use, the member, its name and its number. One that asks again with the
 * same key and token (the answer was lost) gets the same answer.
 */
export function admit(membership: Membership, applicant: Applicant, liveness: Liveness): Attempt<Admission> {
  const { role = 'peer' } = applicant
  if (membership.isQuarantined(applicant.key))
    return { value: { refused: 'this node is quarantined: see skein keys status on a member' } }
  const present = membership.node(applicant.key)
  if (present !== undefined) return { value: presentAgain(present, applicant, liveness) }
  const token = membership.token(applicant.token)
  const fault = tokenError(token, liveness.nowMs)
  if (fault !== undefined) return { value: { refused: fault } }
  if (role !== (token!.role ?? 'peer')) return { value: wrongRole }
  const members = membership.nodes
  const holder = members.find(({ name }) => name === applicant.name)
  if (role === 'edge' && holder?.role === 'peer') {
    const refused = `${holder.name} is a full peer, which an edge node cannot replace: choose another name, or run skein node remove ${holder.name} first`
    return { value: { refused } }
  }
  const predecessor = holder ?? membership.awaitedNamed(applicant.name)
  const isReturning = predecessor?.key === applicant.key
  const use = applicant.nameUse ?? predecessor
  const foreign = use && !isReturning ? foreignName(token!, applicant.name, use) : undefined
  if (foreign !== undefined) return { value: foreign }
  const taken = holder && nameTaken(holder, membership, applicant, liveness)
  if (taken !== undefined) return { value: taken }
  const { key, name } = applicant
  const number = holder?.number ?? numberFor(membership, name)
  const refused = liveness.refusalOfNumber?.(number)
  if (refused !== undefined) return { value: { refused } }
  const member: Member = {
    format: 1,
    key,
    name,
    role,
    number,
    joinedMs: liveness.nowMs,
    token: token!.key,
    site: token!.site ?? (isReturning ? predecessor.site : undefined),
  }
  const used = { ...token!, uses: token!.uses + 1 }
  const changes: Change[] = [
    {
      key: stateKeys.token(used.key),
      value: encodeRecord(used),
      ttlMs: used.expiresMs - liveness.nowMs + expiredTokenRetentionMs,
    },
    ...recordsOf(member),
    ...formerOf(membership, member).map(returned),
  ]
  // With the mark as it was seen: one that is back meanwhile keeps its place.
  if (holder !== undefined) {
    for (const key of [recordKeyOf(holder), stateKeys.goneOf(holder.key)]) changes.push({ key, value: null })
    changes.push(...noticeChanges(membership, holder, 'replaced', liveness))
  }
  const ownNotice = stateKeys.removalOf(key)
  if (membership.revisionOf(ownNotice) > 0 && !changes.some((change) => change.key === ownNotice))
    changes.push({ key: ownNotice, value: null })
  return { changes, preconditions: seen(membership, changes), value: { member } }
}

/** Takes an awaited node in again. The caller has checked its invitation. */
export function readmit(membership: Membership, former: FormerMember, nowMs: number): Attempt<Member> {
  const { token: _, ...kept } = former.member
  const member: Member = { ...kept, number: numberFor(membership, kept.name), joinedMs: nowMs }
  const changes = [...recordsOf(member), returned(former)]
  return { changes, preconditions: seen(membership, changes), value: member }
}

/** The first member of a new cluster: the node that made it. */
export function admitFounder(
  membership: Membership,
  key: PeerKey,
  name: string,
  nowMs: number,
  number = 0,
): Attempt<void> {
  if (membership.members.length > 0) return { value: undefined }
  const changes = recordsOf({ format: 1, key, name, role: 'peer', number, joinedMs: nowMs })
  return { changes, preconditions: seen(membership, changes), value: undefined }
}

/** Removes a member, or gives up an awaited node. Its key is no longer accepted, and its name and number become free. */
export function removeMember(membership: Membership, name: string, signer?: Signer): Attempt<Member | undefined> {
  const member = membership.nodeNamed(name)
  if (member === undefined) {
    const awaited = membership.awaitedNamed(name)
    if (awaited === undefined) return { value: undefined }
    // It gets no notice, because it may be a member of the cluster from which this one was restored.
    const changes = formerRemovals(membership, awaited)
    return { changes, preconditions: seen(membership, changes), value: awaited }
  }
  const changes: Change[] = [
    { key: recordKeyOf(member), value: null },
    { key: stateKeys.name(name), value: null },
    { key: stateKeys.number(member.number), value: null },
  ]
  const { addressesOf, goneOf, keyProgressOf, quarantineOf } = stateKeys
  for (const key of [addressesOf, goneOf, keyProgressOf, quarantineOf].map((keyOf) => keyOf(member.key))) {
    if (membership.revisionOf(key) > 0) changes.push({ key, value: null })
  }
  changes.push(...formerRemovals(membership, member), ...noticeChanges(membership, member, 'removed', signer))
  return { changes, preconditions: seen(membership, changes.slice(0, 3)), value: member }
}

/** Records the site that an edge node is in now. */
export function placeEdge(membership: Membership, key: PeerKey, site: string): Attempt<void> {
  const edge = membership.edge(key)
  if (!edge || edge.site === site) return { value: undefined }
  const changes = [{ key: recordKeyOf(edge), value: encodeRecord({ ...edge, site }) }]
  return { changes, preconditions: seen(membership, changes), value: undefined }
}

function foreignName(token: TokenRecord, name: string, { site, isRestricted }: NameUse): AdmissionRefusal | undefined {
  if (token.site === undefined && token.role === 'edge' && isRestricted) {
    const advice = `choose another name, or create a token with skein token add --edge --site ${site}`
    return { refused: `${name} is a node of the site ${site}, and the token is for no site: ${advice}` }
  }
  if (token.site === undefined || token.site === site) return undefined
  const advice = 'choose another name, or create a token with skein token add --edge --site SITE'
  return { refused: `the token is for the site ${token.site}, and ${name} is not a node of that site: ${advice}` }
}

function recordsOf(member: Member): Change[] {
  return [
    { key: recordKeyOf(member), value: encodeRecord(member) },
    { key: stateKeys.name(member.name), value: Buffer.from(member.key) },
    { key: stateKeys.number(member.number), value: Buffer.from(member.key) },
  ]
}

function noticeChanges(
  membership: Membership,
  { key, name, joinedMs, site = membership.siteOf(key).site }: Member,
  reason: RemovalNotice['reason'],
  signer: Signer | undefined,
): Change[] {
  if (signer?.keyring === undefined) return []
  const notice = signNotice(signer.keyring, { format: 1, key, name, joinedMs, reason, removedMs: signer.nowMs, site })
  const oldest = membership.removals.filter((other) => other.key !== key).slice(0, 1 - maxNotices)
  return [
    ...oldest.map((other) => ({ key: stateKeys.removalOf(other.key), value: null })),
    { key: stateKeys.removalOf(key), value: encodeRecord(notice) },
  ]
}

function formerOf(membership: Membership, { key, name }: Member): FormerMember[] {
  return membership.former.filter(({ member }) => member.name === name || member.key === key)
}

function formerRemovals(membership: Membership, node: Member): Change[] {
  return formerOf(membership, node).map(({ member }) => ({ key: stateKeys.formerOf(member.key), value: null }))
}

function returned(former: FormerMember): Change {
  return { key: stateKeys.formerOf(former.member.key), value: encodeRecord({ ...former, hasReturned: true }) }
}

/** An awaited name keeps its number, unless an earlier release has given the number away. */
function numberFor(membership: Membership, name: string): number {
  const others = [...membership.nodes, ...membership.awaited.filter((node) => node.name !== name)]
  const kept = membership.awaitedNamed(name)?.number
  return kept === undefined || others.some(({ number }) => number === kept) ? freeNumber(others) : kept
}

const wrongRole: AdmissionRefusal = {
  refused:
    'the token is for another role than this node asks for: an edge token needs a release that supports edge nodes',
}

const checking = (name: string): AdmissionDelay => ({
  later: `the cluster is checking whether the member named ${name} is running`,
})

function presentAgain(present: Member, applicant: Applicant, { isAlive }: Liveness): Admission {
  const isRunning = isAlive(applicant.key)
  if (isRunning === undefined) return checking(present.name)
  if (isRunning) {
    return {
      refused: `the key in this data directory belongs to the running member ${present.name}: a copy of a member cannot join; start with an empty --data-dir`,
    }
  }
  if (present.role !== (applicant.role ?? 'peer')) return wrongRole
  if (present.token === applicant.token && present.name === applicant.name) return { member: present }
  return {
    refused: `this node is already a member, named ${present.name}: start it without a token, or with an empty --data-dir`,
  }
}

function nameTaken(
  { key }: Member,
  membership: Membership,
  { name, replace }: Applicant,
  { isAlive }: Liveness,
): AdmissionRefusal | AdmissionDelay | undefined {
  const other = `another name, such as --name ${freeName(name, membership.nodes)}`
  const isRunning = isAlive(key)
  if (isRunning === undefined) return checking(name)
  if (isRunning) return { refused: `a member named ${name} is already running: choose ${other}` }
  if (!replace) {
    return {
      refused: `a member named ${name} exists but is offline: start with --replace to replace it, or with ${other}`,
    }
  }
  // One node's links say little: the leader tells who is gone.
  if (membership.gone.includes(key)) return undefined
  return {
    later: `the cluster has seen the member named ${name} within the last 30 seconds: it can be replaced after it has been offline for longer; if it is still running, start with ${other}`,
  }
}

/** What is changed must be as it was read. */
function seen(membership: Membership, changes: Change[]): Precondition[] {
  return changes.map(({ key }) => ({ key, revision: membership.revisionOf(key) }))
}
