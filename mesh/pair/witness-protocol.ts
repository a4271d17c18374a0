/** The datagrams between a node and a witness. A response is smaller than its request, so it amplifies no attack. */
import { createHash, createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'

export const defaultWitnessPort = 49741

/** All strings are hex. */
export interface WitnessRequest {
  nonce: string
  /** From an earlier response. It proves the sender's address, and expires, so that a recorded claim is useless. */
  cookie: string
  /** Tells the logs of the same two nodes apart. */
  log: string
  sender: string
  partner: string
  /** 0 claims nothing. */
  pairing: number
}

/** `unverified`: the request was not signed for this witness. `cookie`: repeat it with the response's cookie. */
const outcomes = ['ok', 'unverified', 'cookie', 'full', 'disk'] as const

export interface WitnessResponse {
  outcome: (typeof outcomes)[number]
  witness: string
  cookie: string
  /** The latest pairing that was granted, or 0. */
  pairing: number
  isToSender: boolean
}

export interface Signer {
  key: string
  sign(message: Buffer): Buffer
}

const [requestTag, responseTag] = [Buffer.from('SKW1'), Buffer.from('skw1')]
const [requestBytes, responseBytes, signatureBytes] = [186, 124, 64]
export const noCookie = '0'.repeat(32)

const bytesOf = (hex: string): Buffer => Buffer.from(hex, 'hex')
const hexOf = (value: number, bytes: number): string => value.toString(16).padStart(2 * bytes, '0')

/** 16 bytes, in hex. */
export const digestOf = (...parts: (string | number)[]): string =>
  createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 32)

/** The Ed25519 key of a 32-byte seed. The prefixes here and below are the DER headers of RFC 8410. */
export function signerOf(seed: string): Signer {
  const secret = createPrivateKey({
    key: bytesOf(`302e020100300506032b657004220420${seed}`),
    format: 'der',
    type: 'pkcs8',
  })
  return {
    key: Buffer.from(secret.export({ format: 'jwk' }).x!, 'base64url').toString('hex'),
    sign: (message) => sign(null, message, secret),
  }
}

/** The signature also covers `context`, which does not travel. */
function signed(tag: Buffer, fields: string[], context: Buffer, signer: Signer): Buffer {
  const body = Buffer.concat([tag, bytesOf(fields.join(''))])
  return Buffer.concat([body, signer.sign(Buffer.concat([body, context]))])
}

function isSigned(datagram: Buffer, context: Buffer, by: string): boolean {
  const key = createPublicKey({ key: bytesOf(`302a300506032b6570032100${by}`), format: 'der', type: 'spki' })
  const message = Buffer.concat([datagram.subarray(0, -signatureBytes), context])
  return verify(null, message, key, datagram.subarray(-signatureBytes))
}

export function encodeRequest(request: WitnessRequest, witness: string, signer: Signer): Buffer {
  const { nonce, cookie, log, sender, partner, pairing } = request
  return signed(requestTag, [nonce, cookie, log, sender, partner, hexOf(pairing, 6)], bytesOf(witness), signer)
}

/** Undefined if it is no request. */
export function decodeRequest(datagram: Buffer, witness: string): WitnessRequest | 'unverified' | undefined {
  if (datagram.length !== requestBytes || !datagram.subarray(0, 4).equals(requestTag)) return undefined
  const hex = (from: number, to: number): string => datagram.toString('hex', from, to)
  const [sender, partner] = [hex(52, 84), hex(84, 116)]
  if (!isSigned(datagram, bytesOf(witness), sender)) return 'unverified'
  return {
    nonce: hex(4, 20),
    cookie: hex(20, 36),
    log: hex(36, 52),
    sender,
    partner,
    pairing: datagram.readUIntBE(116, 6),
  }
}

export function encodeResponse(response: Omit<WitnessResponse, 'witness'>, request: Buffer, signer: Signer): Buffer {
  const { outcome, cookie, pairing, isToSender } = response
  const fields = [
    signer.key,
    cookie,
    hexOf(pairing, 6),
    hexOf(Number(isToSender), 1),
    hexOf(outcomes.indexOf(outcome), 1),
  ]
  return signed(responseTag, fields, request, signer)
}

/** Undefined unless it responds to this very request. The caller must check who `witness` is. */
export function decodeResponse(datagram: Buffer, request: Buffer): WitnessResponse | undefined {
  if (datagram.length !== responseBytes || !datagram.subarray(0, 4).equals(responseTag)) return undefined
  const [witness, cookie] = [datagram.toString('hex', 4, 36), datagram.toString('hex', 36, 52)]
  const outcome = outcomes[datagram[59]!]
  if (outcome === undefined || !isSigned(datagram, request, witness)) return undefined
  return { outcome, witness, cookie, pairing: datagram.readUIntBE(52, 6), isToSender: datagram[58] === 1 }
}
