import { isAbsolute, resolve } from 'node:path'
import type { Credentials } from './credentials.ts'

/** A parsed backup destination. `text` contains no secret. */
export type Address = {
  text: string
  /** Of a destination in the cluster's settings. Otherwise they are in the file of `--snapshots-credentials`. */
  credentials?(): Credentials
  /** Every full peer has it, so they agree on one that uploads the snapshots. */
  isShared?: boolean
  /** In a practice cluster. */
  isReadOnly?: boolean
} & (
  | { kind: 'folder'; path: string }
  | { kind: 'sftp'; user: string; host: string; port: number; path: string }
  | { kind: 's3'; bucket: string; prefix: string }
)

/** The same for all spellings of an address, such as with and without a final slash. */
export const locationOf = (text: string): string => text.split('/').filter(Boolean).join('/')

const expected = 'expected /FOLDER, sftp://USER@HOST[:PORT]/FOLDER or s3://BUCKET[/PREFIX]'

/** The error says what is expected and never repeats the text, which may contain a password. */
export function parseAddress(text: string): Address {
  if (isAbsolute(text)) return { kind: 'folder', text: resolve(text), path: resolve(text) }
  const url = URL.parse(text)
  if (url === null || url.hostname === '') throw new Error(expected)
  if (url.password !== '' || url.search !== '' || url.hash !== '') {
    throw new Error('passwords and settings do not belong in the address, but in the credentials')
  }
  const folders = url.pathname.split('/').filter(Boolean).map(decodeURIComponent)
  if (url.protocol === 's3:' && url.username === '' && url.port === '') {
    return { kind: 's3', text, bucket: url.hostname, prefix: folders.map((name) => `${name}/`).join('') }
  }
  if (url.protocol !== 'sftp:' || url.username === '') throw new Error(expected)
  // As with curl, /~/ is the user's home.
  const isFromHome = folders.length === 0 || folders[0] === '~'
  return {
    kind: 'sftp',
    text,
    user: decodeURIComponent(url.username),
    host: url.hostname.replace(/[[\]]/g, ''),
    port: Number(url.port || 22),
    path: (isFromHome ? ['.', ...folders.slice(1)] : ['', ...folders]).join('/'),
  }
}
