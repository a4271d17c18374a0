/** A restored cluster's end of a rejoin. */
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { closeQuietly } from '../../link/first-to-open.ts'
import type { PeerKey } from '../../link/links.ts'
import { printable } from '../../logger/printable.ts'
import { readmit } from '../admission.ts'
import { clusterKeyPair, joinKeyPair } from '../cluster-key.ts'
import { isSignedConnection, JoinMessages, type JoinResponse, signConnection } from '../join-protocol.ts'
import type { Keyring } from '../keyring.ts'
import { keySets, lockoutCount } from '../keys/key-sets.ts'
import type { Rotation } from '../keys/rotation-record.ts'
import { encodeRecord, type Member, stateKeys } from '../member.ts'
import type { Attempt, Membership } from '../membership.ts'
import { type JoinServiceOptions, joinedResponse, refusalOfRelease } from '../serve-joins.ts'
import { type FormerMember, removalWitnesses, reportOf } from './former-member.ts'
import { invitationStamp, lineageKeyPair, rejoinKeyPair } from './invitation.ts'
import type { RejoinOffer, RejoinRequest } from './rejoin.ts'

type Options = Pick<JoinServiceOptions, 'liveKeyring' | 'membership' | 'clock' | 'log' | 'settings' | 'featureLevel'>

/** Further connections are closed. */
const maxConversations = 32
const maxReasonLength = 300
/** A node that is not admitted can cause one write in this time. */
const reportPauseMs = 5000

/** Why no invitation admits this former member, or undefined if one does. */
export function exclusionOf(membership: Membership, { member, wasQuarantined }: FormerMember): string | undefined {
  if (wasQuarantined) return 'it was quarantined'
  const witnesses = removalWitnesses(membership.former, member.key)
  if (witnesses.length === 0) return undefined
  return `it was removed or quarantined after revision ${recordOf(membership, member.key)?.revision}, according to ${witnesses.join(' and ')}`
}

/** Whether the key is that of an awaited full peer that nobody has reported as removed. */
export function isTrustedFormer(membership: Membership, key: PeerKey): boolean {
  const isAwaited = membership.awaited.some((node) => node.key === key && node.role === 'peer')
  return isAwaited && exclusionOf(membership, recordOf(membership, key)!) === undefined
}

/** The proof of a former member's invitation, while that is valid. */
export function validInvitation(membership: Membership, keyring: Keyring, former: FormerMember): string | undefined {
  const { invitation, member } = former
  // The keys that stamp invitations are exposed, and are not replaced yet.
  if (membership.read<Rotation>(stateKeys.rotation)?.phase === 'isolate') return undefined
  const isValid = invitation?.stamp === invitationStamp(keyring, member.key) && !exclusionOf(membership, former)
  return isValid ? invitation.proof : undefined
}

/** Changes the records of awaited nodes. Other keys are skipped. */
export function changeFormer(
  membership: Membership,
  keys: readonly PeerKey[],
  change: (former: FormerMember) => FormerMember,
): Attempt<void> {
  const changes = membership.awaited
    .filter(({ key }) => keys.includes(key))
    .map(({ key }) => recordOf(membership, key)!)
    .map((former) => ({ before: encodeRecord(former), value: encodeRecord(change(former)), former }))
    .filter(({ before, value }) => !Buffer.from(before).equals(value))
    .map(({ former, value }) => ({ key: stateKeys.formerOf(former.member.key), value }))
  if (changes.length === 0) return { value: undefined }
  const preconditions = changes.map(({ key }) => ({ key, revision: membership.revisionOf(key) }))
  return { changes, preconditions, value: undefined }
}

function recordOf(membership: Membership, key: PeerKey): FormerMember | undefined {
  return membership.read<FormerMember>(stateKeys.formerOf(key))
}

/** Takes the reports of awaited nodes, and admits those that accept an invitation. Any member does. */
export class RejoinService {
  readonly #options: Options
  readonly #clusterKey: string
  /** The key with which each former member dials. */
  readonly #guestKeys = new WeakMap<Member, Buffer>()
  readonly #reportedMs = new Map<PeerKey, number>()
  #conversations = 0

  constructor(options: Options) {
    this.#options = options
    this.#clusterKey = clusterKeyPair(options.liveKeyring.current).publicKey.toString('hex')
  }

  /** Whether any former member may still dial. */
  get isAwaiting(): boolean {
    return this.#records.some((former) => this.#mayDial(former))
  }

  isAllowed(guestKey: Buffer): boolean {
    return this.#formerOf(guestKey) !== undefined
  }

  accept(stream: NoiseSecretStream): void {
    const former = this.#formerOf(stream.remotePublicKey)
    if (former === undefined || this.#conversations >= maxConversations) {
      closeQuietly(stream)
      return
    }
    this.#conversations++
    stream.once('close', () => this.#conversations--)
    const messages = new JoinMessages(stream)
    const { name } = former.member
    this.#converse(stream.handshakeHash, messages, former)
      // A node dials over several transports, and closes all connections but the first.
      .catch(({ message }: Error) => this.#options.log.debug('a rejoin has failed', { name, error: message }))
      .finally(() => messages.close())
  }

  get #records(): FormerMember[] {
    const { membership, liveKeyring } = this.#options
    return liveKeyring.current.operations.lineageSeed === undefined ? [] : membership.former
  }

  #formerOf(guestKey: Buffer): FormerMember | undefined {
    return this.#records.find((former) => this.#guestKeyOf(former.member).equals(guestKey) && this.#mayDial(former))
  }

  #mayDial({ member: { key, name }, hasReturned }: FormerMember): boolean {
    const { membership } = this.#options
    // A node that was admitted and has not announced itself may have lost the response.
    const isUnfinished = membership.node(key) !== undefined && membership.revisionOf(stateKeys.addressesOf(key)) === 0
    return isUnfinished || (!hasReturned && membership.awaitedNamed(name)?.key === key)
  }

  #guestKeyOf(member: Member): Buffer {
    if (!this.#guestKeys.has(member)) this.#guestKeys.set(member, rejoinKeyPair(this.#clusterKey, member.key).publicKey)
    return this.#guestKeys.get(member)!
  }

  async #converse(handshakeHash: Buffer, messages: JoinMessages, former: FormerMember): Promise<void> {
    const { membership, liveKeyring, featureLevel } = this.#options
    const keyring = liveKeyring.current
    const lineage = lineageKeyPair(keyring)!
    messages.send<RejoinOffer>({
      format: 1,
      proof: signConnection('cluster', handshakeHash, clusterKeyPair(keyring).secretKey),
      lineage: lineage.publicKey.toString('hex'),
      lineageProof: signConnection('cluster', handshakeHash, lineage.secretKey),
      invitation: validInvitation(membership, keyring, former),
      joinKeys: keySets(keyring).map((set) => joinKeyPair(set).publicKey.toString('hex')),
      lockouts: lockoutCount(keyring),
    })
    const request = await messages.receive<RejoinRequest>()
    const { key } = former.member
    if (!isSignedConnection('node', handshakeHash, `${request.signature}`, key))
      throw new Error('it did not prove its key')
    await this.#storeReport(key, request)
    if (request.accepts !== true) return messages.send({ format: 1, later: 'the report is stored' })
    messages.send(refusalOfRelease(request, featureLevel()) ?? (await this.#admit(former.member)))
  }

  async #storeReport(key: PeerKey, { revision, nodes, declined, accepts }: Partial<RejoinRequest>): Promise<void> {
    const { membership, clock } = this.#options
    if (!Number.isSafeInteger(revision) || !Array.isArray(nodes)) throw new Error('its report is malformed')
    const isEarly = clock.monotonicMs() - (this.#reportedMs.get(key) ?? Number.NEGATIVE_INFINITY) < reportPauseMs
    const former = recordOf(membership, key)
    if (isEarly && !(accepts && former && validInvitation(membership, this.#options.liveKeyring.current, former)))
      return
    this.#reportedMs.set(key, clock.monotonicMs())
    const reason = typeof declined === 'string' ? printable(declined).slice(0, maxReasonLength) : undefined
    await membership.change('a former member asks to rejoin', () =>
      changeFormer(membership, [key], (record) => ({
        ...record,
        report: reportOf(membership.former, record, { revision: revision!, nodes, declined: reason }),
      })),
    )
  }

  async #admit({ key, name }: Member): Promise<JoinResponse> {
    const { membership, liveKeyring, clock, log } = this.#options
    const member = await membership.change<Member | undefined>(`node ${name} rejoins`, () => {
      const former = recordOf(membership, key)
      const isInvited = former !== undefined && validInvitation(membership, liveKeyring.current, former) !== undefined
      if (!isInvited || membership.isQuarantined(key)) return { value: undefined }
      const isAwaited = membership.awaitedNamed(name)?.key === key
      return isAwaited ? readmit(membership, former, clock.nowMs()) : { value: membership.node(key) }
    })
    if (member === undefined) return { format: 1, later: 'its invitation is no longer valid' }
    log.info('a node rejoined', { name, key: key.slice(0, 8) })
    return joinedResponse(this.#options, member)
  }
}
