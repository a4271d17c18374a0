import { createHash, randomBytes } from 'node:crypto'
import { keyPair } from 'hypercore-crypto'

/** The endpoints that a joining node contacts, each as `host:port` with IPv6 addresses in brackets. */
export interface TokenEndpoints {
  /** Members that listen for WebSockets. */
  members: string[]
  /** Hosts through which members are found: rendezvous and public members. */
  rendezvous: string[]
}

/**
 * What a joining node is given. Its secret is the seed of the key pair with which the node dials: members know the public
 * key alone, so one who listens, or who reads the state of the cluster, cannot join by it.
 */
export interface JoinToken {
  /** The cluster's public key, hex. */
  clusterKey: string
  /** Hex, 16 bytes. */
  secret: string
  endpoints: TokenEndpoints
  /** Tells the node how to start. The cluster goes by its own record of the token. */
  role?: 'edge'
  /** Hex. After a key rotation a member must prove this key, because a stolen node can prove `clusterKey`. */
  joinKey?: string
  /** The cluster's choice of DHT, as the value of `--dht`. Absent if the nodes choose automatically. */
  dht?: string
}

/** A text that is no token; the message says what is wrong and what to do. */
export class TokenError extends Error {
  override readonly name = 'TokenError'
}

const prefix = 'skein1.'
const secretBytes = 16
const keyBytes = 32
const checksumBytes = 4
/** More would make it too long to paste. */
const maxEndpoints = 6
const kinds = ['members', 'rendezvous'] as const
/** An entry of this kind has no text, and marks a token for edge nodes. */
const edgeKind = 2
const joinKeyKind = 3
/** One entry for each of the comma-separated parts, because an entry has at most 255 bytes. */
const dhtKind = 4

export function newToken(clusterKey: string, endpoints: TokenEndpoints): JoinToken {
  return { clusterKey, secret: randomBytes(secretBytes).toString('hex'), endpoints }
}

/**
 * About 150 characters with three endpoints: a prefix, then the base64url of the key, secret, endpoints and a four-byte
 * digest.
 */
export function formatToken({ clusterKey, secret, endpoints, role, joinKey, dht }: JoinToken): string {
  const parts = [Buffer.from(clusterKey, 'hex'), Buffer.from(secret, 'hex')]
  const addTexts = (kind: number, texts: string[]) => {
    for (const text of texts.slice(0, maxEndpoints))
      parts.push(Buffer.from([kind, Buffer.byteLength(text)]), Buffer.from(text))
  }
  for (const [kind, name] of kinds.entries()) addTexts(kind, endpoints[name])
  addTexts(dhtKind, dht?.split(',') ?? [])
  if (role === 'edge') parts.push(Buffer.from([edgeKind, 0]))
  if (joinKey !== undefined) parts.push(Buffer.from([joinKeyKind, keyBytes]), Buffer.from(joinKey, 'hex'))
  const body = Buffer.concat(parts)
  return prefix + Buffer.concat([body, checksum(body)]).toString('base64url')
}

/** Throws TokenError for what is not a whole token. */
export function parseToken(text: string): JoinToken {
  const trimmed = text.trim()
  if (/^[.~]{0,2}\/|\.token$/.test(trimmed) && !trimmed.includes(prefix)) {
    throw new TokenError(`no join token was read from ${trimmed}: give --join a file that exists and is not empty`)
  }
  if (!trimmed.startsWith(prefix)) {
    throw new TokenError(
      `that is not a join token (tokens begin with ${prefix}): create a token with skein token add on a member`,
    )
  }
  const bytes = Buffer.from(trimmed.slice(prefix.length), 'base64url')
  const body = bytes.subarray(0, -checksumBytes)
  const isWhole = body.byteLength >= keyBytes + secretBytes && checksum(body).equals(bytes.subarray(-checksumBytes))
  if (!isWhole) throw new TokenError('the join token is truncated or modified: copy the complete token again')
  const endpoints: TokenEndpoints = { members: [], rendezvous: [] }
  const dht: string[] = []
  let joinKey: string | undefined
  let role: JoinToken['role']
  for (let at = keyBytes + secretBytes; at < body.byteLength;) {
    const name = kinds[body[at]!]
    const length = body[at + 1]!
    if (body[at] === edgeKind) role = 'edge'
    if (body[at] === joinKeyKind) joinKey = body.toString('hex', at + 2, at + 2 + length)
    if (body[at] === dhtKind) dht.push(body.toString('utf8', at + 2, at + 2 + length))
    // A kind that this build does not know is passed over.
    if (name !== undefined) endpoints[name].push(body.toString('utf8', at + 2, at + 2 + length))
    at += 2 + length
  }
  const secretEnd = keyBytes + secretBytes
  return {
    clusterKey: body.toString('hex', 0, keyBytes),
    secret: body.toString('hex', keyBytes, secretEnd),
    endpoints,
    role,
    joinKey,
    dht: dht.join(',') || undefined,
  }
}

/** The key pair that a joining node dials with. */
export function tokenKeyPair({ clusterKey, secret }: JoinToken): { publicKey: Buffer; secretKey: Buffer } {
  return keyPair(createHash('sha256').update('skein join token').update(clusterKey).update(secret).digest())
}

function checksum(body: Buffer): Buffer {
  return createHash('sha256').update(body).digest().subarray(0, checksumBytes)
}
