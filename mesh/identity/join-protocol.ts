import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { sign, verify } from 'hypercore-crypto'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import type { Keyring } from './keyring.ts'
import type { Member } from './member.ts'

/**
 * The first message of the join protocol. A member and a joining node exchange these JSON messages in the order of
 * their declarations, over a Noise connection. The joining node dials with the token's key pair, so the handshake
 * identifies the token.
 */
export interface MemberProof {
  format: 1
  /** The cluster's signature of this connection, in hex. The joining node sends nothing until it has verified it. */
  proof: string
  /** The same, by the newest key sets of a cluster that has rotated its keys. */
  laterProofs?: string[]
}

export interface JoinRequest {
  format: 1
  /** The node's own key from now on, and its signature of this connection. */
  nodeKey: PeerKey
  signature: string
  name: string
  replace: boolean
  /** The highest that the node supports. */
  featureLevel: number
  role?: 'edge'
}

export type JoinResponse =
  | { format: 1; joined: Joined }
  /** A permanent refusal, with a message for the operator. */
  | { format: 1; refused: string }
  /** A temporary refusal: retry later or at another member. */
  | { format: 1; later: string }

export interface Joined {
  member: Member
  /** An edge node gets none. */
  keyring?: Keyring
  members: { member: Member; addresses: PeerAddresses }[]
  /** Settings for the new node. They are opaque to the mesh. */
  settings: unknown
  /** See `lineageOf`. */
  lineage?: string
  /** For a former member: the revision from which the cluster continued without it. */
  restoredRevision?: number
}

const maxMessageBytes = 4 * 1024 * 1024
const waitMs = 15_000

/** Signs one connection's handshake hash, so the signature cannot be replayed on another connection. */
export function signConnection(role: 'cluster' | 'node', handshakeHash: Buffer, secretKey: Buffer): string {
  return sign(signed(role, handshakeHash), secretKey).toString('hex')
}

export function isSignedConnection(
  role: 'cluster' | 'node',
  handshakeHash: Buffer,
  signature: string,
  publicKey: string,
) {
  const bytes = Buffer.from(signature, 'hex')
  const key = Buffer.from(publicKey, 'hex')
  return bytes.byteLength === 64 && key.byteLength === 32 && verify(signed(role, handshakeHash), bytes, key)
}

function signed(role: string, handshakeHash: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`skein join ${role} `), handshakeHash])
}

/** The messages of one join connection, read one at a time. */
export class JoinMessages {
  readonly #stream: NoiseSecretStream
  readonly #messages: unknown[] = []
  #wake: (() => void) | undefined
  #end: Error | undefined

  constructor(stream: NoiseSecretStream) {
    this.#stream = stream
    stream.on('data', (data) => this.#received(data as Buffer))
    stream.on('error', (error: Error) => this.#ended(error))
    stream.on('close', () => this.#ended(new Error('the other end closed the connection')))
  }

  send<T extends { format: 1 } = MemberProof | JoinRequest | JoinResponse>(message: NoInfer<T>): void {
    this.#stream.write(Buffer.from(JSON.stringify(message)))
  }

  /** The next message. Throws when none comes in time (15 s), or it is no JSON object of format 1. */
  async receive<T extends { format: 1 }>(withinMs = waitMs): Promise<Partial<T>> {
    if (this.#messages.length === 0 && this.#end === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
        const timer = setTimeout(() => {
          this.#ended(new Error('the other end does not respond'))
        }, withinMs)
        this.#stream.once('close', () => clearTimeout(timer))
      })
    }
    const message = this.#messages.shift() as Partial<T> | undefined
    if (message === undefined) throw this.#end
    if (message.format !== 1) throw new Error('the other end uses a different protocol version: upgrade the older node')
    return message
  }

  /** Closes the connection after the pending messages are sent. */
  close(): void {
    this.#stream.end(null)
    setTimeout(() => this.#stream.destroy(), 1000).unref?.()
  }

  #received(data: Buffer): void {
    // A correct peer never sends a second message before the first was read.
    if (data.byteLength > maxMessageBytes || this.#messages.length > 0) {
      this.#stream.destroy()
      return
    }
    try {
      this.#messages.push(Object(JSON.parse(data.toString())))
    } catch {
      this.#ended(new Error('the other end sent invalid JSON'))
    }
    this.#wake?.()
  }

  #ended(error: Error): void {
    this.#end ??= error
    this.#wake?.()
  }
}
