import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tokenOfFlag } from '../../../../cluster/token-source.ts'
import { readSecretLine } from '../../../../framework/command/secret-file.ts'
import { readCredentials } from './credentials.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-secret-'))
afterAll(() => rmSync(directory, { recursive: true }))

function saved(content: string | Buffer): string {
  const path = join(directory, crypto.randomUUID())
  writeFileSync(path, content, { mode: 0o600 })
  return path
}

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')

test.each([
  ['a byte order mark and CRLF', '\ufeffpä ss\r\n', 'pä ss'],
  ['UTF-16', utf16('pä ss\r\n'), 'pä ss'],
  ['big-endian UTF-16', utf16('pä ss').swap16(), 'pä ss'],
  ['Windows-1252', Buffer.from('pä ss', 'latin1'), 'pä ss'],
  ['a comment and blank lines', '# from Ann\n\npass\n\n', 'pass'],
  ['a password that looks like a comment', '#pass\n', '#pass'],
])('a file with %s is read', async (_, content, value) => {
  expect(await readSecretLine(saved(content), '--password-file')).toBe(value)
})

test.each([
  ['has 2 lines', () => saved('https://secret.test/hook\nchannel\n')],
  ['has no value', () => saved('\n')],
  ['zero bytes', () => saved('secret\0\0\0')],
  ['larger than 1 MiB', () => '/dev/zero'],
  ['no such file', () => 'secret'],
])('the error says "%s", and quotes nothing', async (text, path) => {
  const message = await readSecretLine(path(), '--webhook-file').catch(String)
  expect([message.includes(text), message.includes('--webhook-file'), /secret\b(?!$)/.test(message)]).toEqual([
    true,
    true,
    false,
  ])
})

test('join tokens and S3 credentials are read as Windows and the AWS CLI save them', async () => {
  expect(await tokenOfFlag(saved(utf16('token\r\n')))).toBe('token')
  const profile = '[default]\r\naws_access_key_id = KEY\r\nregion = home\r\nAWS_DEFAULT_REGION=home\r\n'
  expect(await readCredentials(saved(utf16(profile)))).toEqual({ AWS_ACCESS_KEY_ID: 'KEY', AWS_REGION: 'home' })
  expect(await readCredentials(saved(`${profile}[other]`)).catch(String)).toContain('a second profile')
})
