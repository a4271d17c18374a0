import { realpath } from 'node:fs/promises'
import { readPrivateText } from '../../../../framework/command/secret-file.ts'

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
  const text = await readPrivateText(await realpath(file).catch(() => file))
  if (text === undefined) throw new Error(`the credentials file ${file} does not exist`)
  return parseCredentials(file, text)
}

/** The names that the AWS CLI uses in its environment and its files. */
const aliases = new Map([
  ['AWS_DEFAULT_REGION', 'AWS_REGION'],
  ['REGION', 'AWS_REGION'],
  ['ENDPOINT_URL', 'AWS_ENDPOINT_URL'],
])

/** Lines `NAME=VALUE`, as a shell, systemd or one profile of the AWS CLI has them. Errors name a line by its number: any part of it may be secret. */
export function parseCredentials(file: string, text: string): Credentials {
  const credentials: Credentials = {}
  let hasProfile = false
  for (const [index, whole] of text.split('\n').entries()) {
    const line = whole.trim().replace(/^export /, '')
    if (line === '' || line.startsWith('#')) continue
    if (/^\[[^=]*\]$/.test(line)) {
      if (hasProfile) throw new Error(`line ${index + 1} of ${file}: a second profile begins; keep only one`)
      hasProfile = true
      continue
    }
    const [before = '', ...after] = line.split('=')
    const given = before.trim().toUpperCase()
    const name = credentialNames.find((known) => known === (aliases.get(given) ?? given))
    if (name === undefined || after.length === 0) {
      throw new Error(`line ${index + 1} of ${file}: expected NAME=VALUE with one of ${credentialNames.join(', ')}`)
    }
    const value = parseValue(name, after.join('='))
    // Many scripts export the region under both of its names.
    if (name in credentials && (name !== 'AWS_REGION' || credentials[name] !== value))
      throw new Error(`line ${index + 1} of ${file}: ${name} is set twice; remove one`)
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
