/**
 * A request is a tag, a one-time public key, the boot key, and the boot key's signature of all that. A response is a tag, the
 * one-time key, and the share encrypted for it. Recorded traffic is therefore useless, even with the disk that sent it.
 */
import { sign, verify } from 'hypercore-crypto'
import { createRecoveryKey, decryptWith, encryptFor } from '../../../../../mesh/identity/recovery-key.ts'
import type { BootKeys } from './wrapping.ts'

const requestTag = Buffer.from('sklock1?')
const responseTag = Buffer.from('sklock1!')
const [oneTimeKeyAt, bootKeyAt, signatureAt, requestBytes] = [8, 40, 72, 136]

export interface ShareRequest {
  datagram: Buffer
  /** Undefined unless the datagram is a response to this request. */
  shareIn(datagram: Buffer): Uint8Array | undefined
}

export function createRequest({ publicKey, secretKey }: BootKeys): ShareRequest {
  const oneTime = createRecoveryKey()
  const oneTimeKey = Buffer.from(oneTime.publicKey, 'hex')
  const signed = Buffer.concat([requestTag, oneTimeKey, publicKey])
  const prefix = Buffer.concat([responseTag, oneTimeKey])
  return {
    datagram: Buffer.concat([signed, sign(signed, secretKey)]),
    shareIn(datagram) {
      if (!prefix.equals(datagram.subarray(0, prefix.length))) return undefined
      try {
        return decryptWith(oneTime, datagram.subarray(prefix.length))
      } catch {
        return undefined
      }
    },
  }
}

/** The boot key that a request names, not yet verified. Undefined for other datagrams. */
export function requesterOf(datagram: Buffer): Buffer | undefined {
  const isRequest = datagram.length === requestBytes && requestTag.equals(datagram.subarray(0, oneTimeKeyAt))
  return isRequest ? datagram.subarray(bootKeyAt, signatureAt) : undefined
}

/** Undefined if the request is not valid. */
export function responseTo(request: Buffer, share: Buffer): Buffer | undefined {
  const bootKey = requesterOf(request)
  if (!bootKey || !verify(request.subarray(0, signatureAt), request.subarray(signatureAt), bootKey)) return undefined
  const oneTimeKey = request.subarray(oneTimeKeyAt, bootKeyAt)
  try {
    return Buffer.concat([responseTag, oneTimeKey, encryptFor(oneTimeKey.toString('hex'), share)])
  } catch {
    // X25519 rejects keys of small order.
    return undefined
  }
}
