import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Clock } from '../clock/clock.ts'
import type { PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import { StoreError } from '../store/store.ts'
import { type Applicant, admit, type NameUse } from './admission.ts'
import { joinKeyPair } from './cluster-key.ts'
import {
  isSignedConnection,
  JoinMessages,
  type JoinRequest,
  type JoinResponse,
  signConnection,
} from './join-protocol.ts'
import { keySets } from './keys/key-sets.ts'
import type { LiveKeyring } from './keys/live-keyring.ts'
import type { Member } from './member.ts'
import type { Membership } from './membership.ts'
import { lineageOf } from './rejoin/invitation.ts'

export interface JoinServiceOptions {
  liveKeyring: LiveKeyring
  membership: Membership
  clock: Clock
  log: Logger
  /** Whether a member is known to run: it is this node, or linked. Undefined while that is being checked. */
  isAlive(key: PeerKey): boolean | undefined
  /** Told to each node that joins; JSON. */
  settings: unknown
  /** Throws with the reason when a name cannot be a node's. */
  checkName(name: string): void
  /** Why the cluster has no room for a node with this number, if it has none. */
  refusalOfNumber?(number: number): string | undefined
  nameUse?(name: string): Promise<NameUse | undefined>
  /** The cluster's feature level. */
  featureLevel(): number
}

/** Conversations at once; more are closed. */
const maxConversations = 32
/** One who only sends again the first handshake message that it overheard gets this far, and can say no word. */
const firstWordMs = 3000

/** Proofs of former key sets let the holder of an old token learn that it was revoked. */
const maxLaterProofs = 4

/** Takes joining nodes in. Any member does. */
export class JoinService {
  readonly #options: JoinServiceOptions
  #conversations = 0

  constructor(options: JoinServiceOptions) {
    this.#options = options
  }

  /** Tokens that were given out here, also those that are over: their holders are told why. Others are strangers. */
  isKnownToken(publicKey: string): boolean {
    return this.#options.membership.token(publicKey) !== undefined
  }

  /** A connection whose other end has proved a token's key. */
  accept(stream: NoiseSecretStream): void {
    if (this.#conversations >= maxConversations) {
      stream.on('error', () => {})
      stream.destroy()
      return
    }
    this.#conversations++
    const messages = new JoinMessages(stream)
    stream.once('close', () => this.#conversations--)
    this.#converse(stream, messages)
      .catch((error: Error) => this.#options.log.warn('a node failed to join', { error: error.message }))
      .finally(() => messages.close())
  }

  async #converse(stream: NoiseSecretStream, messages: JoinMessages): Promise<void> {
    const { liveKeyring, log } = this.#options
    const { handshakeHash } = stream
    const [first, ...later] = keySets(liveKeyring.current)
    const [proof, ...laterProofs] = [first!, ...later.slice(-maxLaterProofs)].map((set) =>
      signConnection('cluster', handshakeHash, joinKeyPair(set).secretKey),
    )
    messages.send({ format: 1, proof: proof!, laterProofs })
    const request = await messages.receive<JoinRequest>(firstWordMs).catch((error) => {
      // A node dials several members, and closes all connections but the first.
      if (!stream.destroyed) throw error
    })
    if (request === undefined) return
    const { nodeKey = '', signature = '', name = '', replace = false } = request
    if (!isSignedConnection('node', handshakeHash, signature, nodeKey)) throw new Error('it did not prove its key')
    const token = stream.remotePublicKey.toString('hex')
    const answer =
      refusalOfRelease(request, this.#options.featureLevel()) ??
      (await this.#answer({ key: nodeKey, name, token, role: request.role, replace }))
    messages.send(answer)
    if ('joined' in answer) log.info('a node joined', { name, key: nodeKey.slice(0, 8) })
    else log.warn('a node was refused', { name, reason: 'refused' in answer ? answer.refused : answer.later })
  }

  async #answer(applicant: Applicant): Promise<JoinResponse> {
    const { membership, liveKeyring, clock, isAlive, checkName, refusalOfNumber } = this.#options
    try {
      checkName(applicant.name)
    } catch (error) {
      return { format: 1, refused: (error as Error).message }
    }
    try {
      const nameUse = applicant.role === 'edge' ? await this.#options.nameUse?.(applicant.name) : undefined
      const liveness = () => ({ nowMs: clock.nowMs(), keyring: liveKeyring.current, isAlive, refusalOfNumber })
      const admission = await membership.change(`node ${applicant.name} joins`, () =>
        admit(membership, { ...applicant, nameUse }, liveness()),
      )
      if (!('member' in admission)) return { format: 1, ...admission }
      return joinedResponse(this.#options, admission.member)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      return { format: 1, later: `the cluster cannot accept a new node at the moment: ${error.message}` }
    }
  }
}

/** Such a node would get the keys and a membership, and then stop at the first entry that it cannot read. */
export function refusalOfRelease(
  { featureLevel = 0 }: { featureLevel?: number },
  needed: number,
): JoinResponse | undefined {
  if (featureLevel >= needed) return undefined
  return {
    format: 1,
    refused: `this release of skein is too old for the cluster, which needs feature level ${needed}: install the release that the other nodes run, then join again with the same token`,
  }
}

/** Only a full peer gets the keyring. */
export function joinedResponse(
  { membership, liveKeyring, settings }: Pick<JoinServiceOptions, 'membership' | 'liveKeyring' | 'settings'>,
  member: Member,
): JoinResponse {
  const joined = {
    member,
    members: membership.members.map((member) => ({ member, addresses: membership.addresses(member.key) })),
    settings,
    lineage: lineageOf(liveKeyring.current),
    restoredRevision: membership.former.find((former) => former.member.key === member.key)?.revision,
  }
  return { format: 1, joined: member.role === 'peer' ? { ...joined, keyring: liveKeyring.current } : joined }
}
