/** Passwords as `htpasswd` writes them. */

import { createHash, timingSafeEqual } from 'node:crypto'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { secretText } from './certificates.ts'
import { attempt, ValidationError } from './checks.ts'
import { digestOf, entryOf } from './model.ts'
import { cryptText, shaCrypt } from './sha-crypt.ts'

/** The limits on cost and rounds keep one check at about a quarter of a second. */
const knownHashes = [
  /^\$2[aby]\$(0[4-9]|1[012])\$[\w./]{53}$/,
  /^\$(apr)?1\$[^$]{0,8}\$[\w./]{22}$/,
  /^\$[56]\$(rounds=([1-9]\d{3,4}|100000)\$)?[^$]{0,16}\$[\w./]{43,86}$/,
  /^\{S?SHA\}[\w+/]{27,128}={0,2}$/,
  /^\{PLAIN\}./,
]

/** `remark` is about the entries that were skipped. */
type PasswordFile = { id: string; hashes: Map<string, string>; remark?: string }
type Form = 'auth-file' | 'auth-map' | 'traefik'

const known = new WeakMap<Secret, Map<Form, PasswordFile | ValidationError>>()

/** The namespace that a password file's id begins with. */
export const namespaceOfFile = (id: string): string => id.split('.')[0]!

/** Read once for each version of the Secret, however many Ingresses name it. */
export function passwordFile(secret: Secret, form: Form): PasswordFile {
  if (!known.has(secret)) known.set(secret, new Map())
  const file = entryOf(known.get(secret)!, form, () => attempt(() => read(secret, form)))
  if (file instanceof ValidationError) throw file
  return file
}

/** `auth-file`: lines in the key `auth`; `auth-map`: a key for each user; `traefik`: lines in the only key, or one plain password. */
function linesOf(secret: Secret, form: Form): string[] {
  const keys = Object.keys(secret.data ?? {})
  if (form === 'auth-file') return secretText(secret, 'auth').split('\n')
  if (form === 'auth-map') return keys.map((user) => `${user}:${secretText(secret, user)}`)
  if (secret.type === 'kubernetes.io/basic-auth' && secret.data?.password)
    return [`${secretText(secret, 'username')}:{SHA}${Bun.SHA1.hash(secretText(secret, 'password'), 'base64')}`]
  if (keys.length === 1) return secretText(secret, keys[0]!).split('\n')
  throw new ValidationError(
    `the Secret ${secret.metadata?.name} must have exactly one key, with the output of htpasswd`,
  )
}

function read(secret: Secret, form: Form): PasswordFile {
  const lines = linesOf(secret, form)
  const hashes = new Map<string, string>()
  let remark: string | undefined
  const name = secret.metadata?.name
  for (const [index, line] of lines.entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue
    const [user = '', hash = ''] = line.trim().split(':')
    if (knownHashes.some((form) => form.test(hash))) hashes.set(user, hash)
    else
      remark ??= `entry ${index + 1} of the Secret ${name} has an unsupported or too costly hash, so that user cannot sign in; create it with htpasswd -B`
  }
  if (hashes.size === 0)
    throw new ValidationError(
      remark ?? `the Secret ${name} contains no users; put the output of htpasswd into its key "auth"`,
    )
  return { id: `${secret.metadata?.namespace}.${digestOf(lines.join('\n'))}`, hashes, remark }
}

/** @param hash a hash that `passwordFile` has accepted */
export async function isPassword(password: Buffer, hash: string): Promise<boolean> {
  // bcrypt reads 72 bytes; Bun would hash a longer password first, which htpasswd does not.
  if (hash.startsWith('$2')) return Bun.password.verify(password.subarray(0, 72), hash)
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(await hashLike(password, hash)), digest(hash))
}

function hashLike(password: Buffer, hash: string): string | Promise<string> {
  if (hash.startsWith('{PLAIN}')) return `{PLAIN}${password}`
  if (hash.startsWith('{')) {
    const [label, encoded] = hash.split('}')
    const salt = Buffer.from(encoded!, 'base64').subarray(20)
    return `${label}}${Buffer.concat([createHash('sha1').update(password).update(salt).digest(), salt]).toString('base64')}`
  }
  const [, scheme, salt] = hash.split('$')
  return scheme === '5' || scheme === '6' ? shaCrypt(password, hash) : md5Crypt(password, `$${scheme}$`, salt!)
}

/** The order in which the digest's bytes are written, lowest bits first. */
const byteOrder = [12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11]

/** htpasswd's default, which HAProxy's libcrypt lacks. */
function md5Crypt(password: Buffer, scheme: string, salt: string): string {
  const md5 = (...parts: (Buffer | string)[]) =>
    parts.reduce((hash, part) => hash.update(part), createHash('md5')).digest()
  const first = [password, scheme, salt, Buffer.alloc(password.length, md5(password, salt, password))]
  for (let bits = password.length; bits > 0; bits >>= 1) first.push(bits & 1 ? '\0' : password.subarray(0, 1))
  let digest = md5(...first)
  for (let round = 0; round < 1000; round++) {
    const [head, tail] = round % 2 ? [password, digest] : [digest, password]
    digest = md5(head, round % 3 ? salt : '', round % 7 ? password : '', tail)
  }
  return `${scheme}${salt}$${cryptText(digest, byteOrder)}`
}
