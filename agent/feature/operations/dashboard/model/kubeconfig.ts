/** Signing in with a kubeconfig, whose key stays in the browser. */
import { parse } from 'yaml'

export type Credentials = { token: string } | { certificate: string; keyPem: string }
export type KubeconfigError = 'noKubeconfig' | 'noCredentials'

interface Kubeconfig {
  'current-context'?: string
  contexts?: { name: string; context: { user: string } }[]
  users: { name: string; user: Record<string, string | undefined> }[]
}

/** Those of the current context, or of the only user. */
export function credentialsIn(file: Uint8Array): Credentials | KubeconfigError {
  try {
    // PowerShell's `>` writes UTF-16.
    const text = new TextDecoder(file[0] === 0xff ? 'utf-16' : 'utf-8').decode(file)
    const { users, contexts, 'current-context': current } = parse(text) as Kubeconfig
    const wanted = contexts?.find(({ name }) => name === current)?.context.user
    const user = (users.length === 1 ? users[0] : users.find(({ name }) => name === wanted))?.user ?? {}
    const { token, 'client-certificate-data': certificate, 'client-key-data': key } = user
    if (certificate && key) return { certificate: atob(certificate), keyPem: atob(key) }
    return token ? { token } : 'noCredentials'
  } catch {
    // The parser's error is dropped, because it would quote the file, including the key.
    return 'noKubeconfig'
  }
}

const hex = (text: string) => text.match(/../g)!.map((pair) => Number.parseInt(pair, 16))
const ecKey = '06072a8648ce3d0201'

/** Each with its AlgorithmIdentifier: RFC 5480, RFC 8017 and RFC 8410. */
const algorithms = [
  { name: 'ECDSA', hash: 'SHA-256', namedCurve: 'P-256', identifier: `${ecKey}06082a8648ce3d030107` },
  { name: 'ECDSA', hash: 'SHA-256', namedCurve: 'P-384', identifier: `${ecKey}06052b81040022` },
  { name: 'ECDSA', hash: 'SHA-256', namedCurve: 'P-521', identifier: `${ecKey}06052b81040023` },
  { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256', identifier: '06092a864886f70d0101010500' },
  { name: 'Ed25519', identifier: '06032b6570' },
]

function der(tag: number, content: number[]): number[] {
  const { length } = content
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return [tag, ...size, ...content]
}

/** The signature in base64; undefined for a key that browsers cannot use. */
export async function signWith(keyPem: string, text: string): Promise<string | undefined> {
  const parts = keyPem.split('-----')
  const at = parts.findIndex((part) => part.startsWith('BEGIN') && part.endsWith('PRIVATE KEY'))
  if (at < 0) return undefined
  const bytes = Array.from(atob(parts[at + 1] ?? ''), (sign) => sign.charCodeAt(0))
  for (const { identifier, ...algorithm } of algorithms) {
    // Web Crypto reads PKCS #8 alone, which is the older forms in a wrapping: version 0, algorithm, key.
    const wrapped = der(0x30, [...der(0x02, [0]), ...der(0x30, hex(identifier)), ...der(0x04, bytes)])
    const pkcs8 = new Uint8Array(parts[at] === 'BEGIN PRIVATE KEY' ? bytes : wrapped)
    const key = await crypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']).catch(() => undefined)
    if (!key) continue
    const signature = await crypto.subtle.sign(algorithm, key, new TextEncoder().encode(text))
    return btoa(String.fromCharCode(...new Uint8Array(signature)))
  }
  return undefined
}
