/** Requests for certificates (PKCS #10): who signs such a request has the key that it is for. */
import { createPublicKey, type KeyObject, verify } from 'node:crypto'
import { pemBlocks } from './pem.ts'

/** By the object identifier, in hexadecimal. Undefined as hash: the key's own. */
const algorithms: Record<string, { hash: string | undefined }> = {
  '2a864886f70d010105': { hash: 'sha1' },
  '2a864886f70d01010b': { hash: 'sha256' },
  '2a864886f70d01010c': { hash: 'sha384' },
  '2a864886f70d01010d': { hash: 'sha512' },
  '2a8648ce3d0401': { hash: 'sha1' },
  '2a8648ce3d040302': { hash: 'sha256' },
  '2a8648ce3d040303': { hash: 'sha384' },
  '2a8648ce3d040304': { hash: 'sha512' },
  '2b6570': { hash: undefined },
}

/** The reason why a PEM certificate request is invalid, if it is. */
export function csrError(text: string): string | undefined {
  const [block] = pemBlocks(text)
  if (block?.type !== 'CERTIFICATE REQUEST') return 'PEM block type must be CERTIFICATE REQUEST'
  const key = requestedKey(block.bytes)
  return typeof key === 'string' ? key : undefined
}

/** The key that has signed a request in DER, or what is wrong with it. */
export function requestedKey(der: Buffer): KeyObject | string {
  try {
    const [info, algorithm, signature] = childrenOf(der)
    const [, , publicKey] = childrenOf(info!)
    const known = algorithms[contentOf(childrenOf(algorithm!)[0]!).toString('hex')]
    if (!known) return 'x509: cannot verify signature: algorithm unimplemented'
    const key = createPublicKey({ key: publicKey!, format: 'der', type: 'spki' })
    // A string of bits begins with the number of those that are unused.
    const isSigned = verify(known.hash, info!, key, contentOf(signature!).subarray(1))
    return isSigned ? key : 'x509: signature does not fit the key'
  } catch {
    return 'asn1: structure error: this is no certificate request'
  }
}

/** The values that stand one after another in the content of a value in DER, each with its tag and length. */
function childrenOf(value: Buffer): Buffer[] {
  const content = contentOf(value)
  const children: Buffer[] = []
  for (let at = 0; at < content.length;) {
    const { start, length } = headOf(content, at)
    children.push(content.subarray(at, start + length))
    at = start + length
  }
  return children
}

function contentOf(value: Buffer): Buffer {
  const { start, length } = headOf(value, 0)
  return value.subarray(start, start + length)
}

function headOf(bytes: Buffer, at: number): { start: number; length: number } {
  const first = bytes[at + 1]!
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f
  const start = at + 2 + lengthBytes
  const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes)
  if (start + length > bytes.length) throw new RangeError('a value is longer than what it stands in')
  return { start, length }
}
