import { realpath } from 'node:fs/promises'
import { readPrivateFile } from '../../../../../mesh/identity/private-file.ts'

export const credentialNames = [
  ...(['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN', 'AWS_REGION', 'AWS_ENDPOINT_URL'] as const),
  ...(['S3_ADDRESSING_STYLE', 'S3_DELETE_VERSIONS'] as const),
  ...(['SFTP_HOST_KEY', 'SFTP_KEY_FILE', 'SFTP_KEY_PASSPHRASE', 'SFTP_PASSWORD'] as const),
]

export const credentialChoices: Record<string, string[]> = {
  S3_ADDRESSING_STYLE: ['path', 'virtual'],
  S3_DELETE_VERSIONS: ['true', 'false'],
}

/** `SFTP_KEY` is the private key itself, which only a Secret can hold. */
export type Credentials = Partial<Record<(typeof credentialNames)[number] | 'SFTP_KEY', string>>

/** Read at each use, so that a changed password needs no restart. Refuses a file that others may read. */
export async function readCredentials(file: string | undefined): Promise<Credentials> {
  if (file === undefined) throw new Error('it needs --snapshots-credentials FILE')
  const text = await readPrivateFile(await realpath(file).catch(() => file))
  if (text === undefined) throw new Error(`the credentials file ${file} does not exist`)
  return parseCredentials(file, text)
}

/** Lines `NAME=VALUE`, as a shell or systemd takes them. Errors name a line by its number: any part of it may be secret. */
export function parseCredentials(file: string, text: string): Credentials {
  const credentials: Credentials = {}
  for (const [index, whole] of text.split('\n').entries()) {
    const line = whole.trim().replace(/^export /, '')
    if (line === '' || line.startsWith('#')) continue
    const [before = '', ...after] = line.split('=')
    const name = credentialNames.find((known) => known === before.trim().toUpperCase())
    if (name === undefined || after.length === 0) {
      throw new Error(`line ${index + 1} of ${file}: expected NAME=VALUE with one of ${credentialNames.join(', ')}`)
    }
    if (name in credentials) throw new Error(`line ${index + 1} of ${file}: ${name} is set twice; remove one`)
    const value = parseValue(name, after.join('='))
    if (credentialChoices[name]?.includes(value) === false)
      throw new Error(`line ${index + 1} of ${file}: ${name} must be ${credentialChoices[name].join(' or ')}`)
    credentials[name] = value
  }
  return credentials
}

/** Removes quotes and a comment. In an SFTP password without quotes, `#` is an ordinary character. */
function parseValue(name: string, text: string): string {
  const value = text.trim()
  const commented = /^(?:"([^"]*)"|'([^']*)')\s+#/.exec(value)
  if (commented) return commented[1] ?? commented[2]!
  if (/^(?:".*"|'.*')$/.test(value)) return value.slice(1, -1)
  return name === 'SFTP_PASSWORD' || name === 'SFTP_KEY_PASSPHRASE' ? value : text.split(/\s#/)[0]!.trim()
}
