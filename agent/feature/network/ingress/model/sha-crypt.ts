import { createHash } from 'node:crypto'

const alphabet = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

/** The base64 of crypt(3). `order` lists the digest's bytes, lowest bits first. */
export function cryptText(digest: Buffer, order: readonly number[]): string {
  const number = order.reduceRight((sum, at) => (sum << 8n) | BigInt(digest[at]!), 0n)
  const length = Math.ceil((order.length * 8) / 6)
  return Array.from({ length }, (_, at) => alphabet[Number((number >> BigInt(6 * at)) & 63n)]).join('')
}

/** Each group takes one byte from each third of the digest. SHA-256 and SHA-512 rotate the thirds in opposite directions. */
function byteOrder(size: number): number[] {
  const [third, turn, rest] = size === 64 ? [21, 1, [63]] : [10, 2, [30, 31]]
  const groups = Array.from({ length: third }, (_, at) =>
    [2, 1, 0].map((place) => at + ((place + at * turn) % 3) * third),
  )
  return [...groups.flat(), ...rest]
}

/** Hashes a password with the scheme, rounds and salt of a `$5$` or `$6$` hash. Yields to the event loop as it goes. */
export async function shaCrypt(password: Buffer, hash: string): Promise<string> {
  const fields = hash.split('$').slice(0, -1)
  const salt = Buffer.from(fields.at(-1)!)
  const rounds = fields.length === 4 ? Number(fields[2]!.split('=')[1]) : 5000
  const sha = (...parts: (Buffer | string)[]) =>
    parts.reduce((sum, part) => sum.update(part), createHash(fields[1] === '6' ? 'sha512' : 'sha256')).digest()
  const alternate = sha(password, salt, password)
  const first = [password, salt, Buffer.alloc(password.length, alternate)]
  for (let bits = password.length; bits > 0; bits >>= 1) first.push(bits & 1 ? alternate : password)
  let digest = sha(...first)
  const mixed = (bytes: Buffer, times: number) => Buffer.alloc(bytes.length, sha(...Array(times).fill(bytes)))
  const [key, seed] = [mixed(password, password.length), mixed(salt, 16 + digest[0]!)]
  for (let round = 0; round < rounds; round++) {
    const [head, tail] = round % 2 ? [key, digest] : [digest, key]
    digest = sha(head, round % 3 ? seed : '', round % 7 ? key : '', tail)
    if (round % 1000 === 999) await new Promise(setImmediate)
  }
  return [...fields, cryptText(digest, byteOrder(digest.length))].join('$')
}
