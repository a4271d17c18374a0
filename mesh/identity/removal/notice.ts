/** The signed statement that a node's membership has ended. Pure. See ../DESIGN.md. */
import { sign, verify } from 'hypercore-crypto'
import type { PeerKey } from '../../link/links.ts'
import { joinKeyPair } from '../cluster-key.ts'
import type { Keyring } from '../keyring.ts'
import { keySets } from '../keys/key-sets.ts'
import type { Member } from '../member.ts'

/** Stored, and sent to any node as JSON. It is not secret. Fields only get added. */
export interface RemovalNotice {
  format: 1
  key: PeerKey
  name: string
  /** Identifies the membership that has ended, because a node can rejoin with the same key. */
  joinedMs: number
  reason: 'removed' | 'replaced'
  removedMs: number
  /** The edge nodes of this site prefer the notice to others. It is not signed. */
  site?: string
  /** Base64, by the start of each key set's public join key. */
  signatures: Record<string, string>
}

/** A node that has missed more rotations than this cannot verify its notice. A notice should fit into one datagram. */
const maxSignatures = 8

const idOf = (publicKey: string): string => publicKey.slice(0, 8)

function signedBytes({ key, name, joinedMs, reason, removedMs }: Omit<RemovalNotice, 'signatures'>): Buffer {
  return Buffer.from(JSON.stringify(['skein removal', key, name, joinedMs, reason, removedMs]))
}

/** Signs with the retired key sets too, because the node may have been off during a rotation. */
export function signNotice(keyring: Keyring, unsigned: Omit<RemovalNotice, 'signatures'>): RemovalNotice {
  const signatures = keySets(keyring)
    .slice(-maxSignatures)
    .map(joinKeyPair)
    .map(({ publicKey, secretKey }) => [
      idOf(publicKey.toString('hex')),
      sign(signedBytes(unsigned), secretKey).toString('base64'),
    ])
  return { ...unsigned, signatures: Object.fromEntries(signatures) }
}

/** It is needed for each heartbeat of an edge node. */
const noticeKeys = new WeakMap<Keyring, string>()

/** The public key, in hex, with which a node verifies its notice. A thief may have the earlier keys, so only the active one counts. */
export function noticeKeyOf(keyring: Keyring): string {
  if (!noticeKeys.has(keyring)) noticeKeys.set(keyring, joinKeyPair(keyring).publicKey.toString('hex'))
  return noticeKeys.get(keyring)!
}

/** Returns the notice if `text` proves that this very membership has ended. The text may come from anybody. */
export function verifyNotice(
  text: string,
  own: Pick<Member, 'key' | 'joinedMs'>,
  noticeKey: string,
): RemovalNotice | undefined {
  try {
    const { format, key, name, joinedMs, reason, removedMs, signatures } = JSON.parse(text) as RemovalNotice
    if (format !== 1 || key !== own.key || joinedMs !== own.joinedMs) return undefined
    const id = idOf(noticeKey)
    const signature = Buffer.from(signatures[id]!, 'base64')
    const notice = {
      format,
      key,
      name,
      joinedMs,
      reason,
      removedMs,
      signatures: { [id]: signature.toString('base64') },
    }
    const isSigned = signature.length === 64 && verify(signedBytes(notice), signature, Buffer.from(noticeKey, 'hex'))
    return isSigned ? notice : undefined
  } catch {
    // A malformed text proves nothing.
    return undefined
  }
}
