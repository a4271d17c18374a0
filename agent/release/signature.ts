/** Verifies the Ed25519 signatures that `ssh-keygen -Y sign` creates (OpenSSH's SSHSIG format). */

import { createHash, createPublicKey, verify } from 'node:crypto'
import { ReleaseError } from './release-error.ts'

/** The `-n` of ssh-keygen. It prevents a signature made for another purpose, such as a Git commit, from being accepted. */
export const signatureNamespace = 'skein-release'
export const maxSignatureBytes = 4096

export interface SigningKey {
  /** `ssh-ed25519 BASE64`, without the comment. Equal keys have equal text. */
  text: string
  /** `SHA256:...`, as `ssh-keygen -l` prints it. */
  fingerprint: string
}

const algorithm = 'ssh-ed25519'
const magic = Buffer.from('SSHSIG')
const preamble = Buffer.concat([magic, Buffer.from([0, 0, 0, 1])])
const [armorBegin, armorEnd] = ['-----BEGIN SSH SIGNATURE-----', '-----END SSH SIGNATURE-----']

/** Splits length-prefixed SSH strings. Returns none if the bytes are not exactly `count` strings. */
function decodeStrings(bytes: Buffer, count: number): Buffer[] {
  const strings: Buffer[] = []
  let offset = 0
  while (strings.length < count && offset + 4 <= bytes.length) {
    const end = offset + 4 + bytes.readUInt32BE(offset)
    strings.push(bytes.subarray(offset + 4, end))
    offset = end
  }
  return strings.length === count && offset === bytes.length ? strings : []
}

function encodeString(value: string | Buffer): Buffer {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(Buffer.byteLength(value))
  return Buffer.concat([length, Buffer.from(value)])
}

/** The raw bytes of an Ed25519 key or signature in SSH's encoding. */
function unwrap(blob: Buffer | undefined, sizeBytes: number): Buffer | undefined {
  const [type, value] = blob ? decodeStrings(blob, 2) : []
  return type?.toString() === algorithm && value?.length === sizeBytes ? value : undefined
}

function describeKey(blob: Buffer): SigningKey {
  const digest = createHash('sha256').update(blob).digest('base64').replace('=', '')
  return { text: `${algorithm} ${blob.toString('base64')}`, fingerprint: `SHA256:${digest}` }
}

/** Parses the content of a `.pub` file. The ReleaseError never quotes the input, which could be a private key. */
export function parseSigningKey(text: string): SigningKey {
  if (text.includes('-----BEGIN OPENSSH PRIVATE KEY-----')) {
    throw new ReleaseError('invalid-key', 'this is a private key; use the public key, which is in the .pub file')
  }
  const line = text.trim()
  const [type, encoded = ''] = line.split(/[ \t]+/)
  const blob = Buffer.from(encoded, 'base64')
  if (line.includes('\n') || type !== algorithm || !unwrap(blob, 32) || blob.toString('base64') !== encoded) {
    throw new ReleaseError(
      'invalid-key',
      'expected one public key of the form "ssh-ed25519 AAAA..."; create a key with: ssh-keygen -t ed25519',
    )
  }
  return describeKey(blob)
}

/** Returns the trusted key that signed `message`, or throws a ReleaseError. */
export function verifySignature(
  message: string | Uint8Array,
  signature: string,
  trusted: readonly SigningKey[],
): SigningKey {
  const invalid = (reason: string) => new ReleaseError('invalid-signature', `the release's signature ${reason}`)
  const armored = signature.trim()
  const isArmored = armored.length <= maxSignatureBytes && armored.startsWith(armorBegin) && armored.endsWith(armorEnd)
  const bytes = Buffer.from(isArmored ? armored.slice(armorBegin.length, -armorEnd.length) : '', 'base64')
  const fields = bytes.subarray(0, preamble.length).equals(preamble) ? bytes.subarray(preamble.length) : Buffer.alloc(0)
  const [keyBlob, namespace, , hashName, signatureBlob] = decodeStrings(fields, 5)
  const [rawKey, rawSignature, hash] = [unwrap(keyBlob, 32), unwrap(signatureBlob, 64), hashName?.toString()]
  if (!keyBlob || !rawKey || !rawSignature || (hash !== 'sha256' && hash !== 'sha512')) {
    throw invalid('is not an Ed25519 SSH signature; download the release again')
  }
  if (namespace?.toString() !== signatureNamespace) {
    throw invalid(`was made for another purpose; sign with: ssh-keygen -Y sign -n ${signatureNamespace}`)
  }
  const signer = describeKey(keyBlob)
  if (!trusted.some(({ text }) => text === signer.text)) {
    throw new ReleaseError('untrusted-key', `the release's signing key ${signer.fingerprint} is not trusted`)
  }
  const digest = createHash(hash).update(message).digest()
  const signed = Buffer.concat([magic, ...[signatureNamespace, '', hash, digest].map(encodeString)])
  const key = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x: rawKey.toString('base64url') } })
  if (!verify(null, signed, key, rawSignature)) throw invalid('does not match its content; download the release again')
  return signer
}
