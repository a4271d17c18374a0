import { afterEach, beforeEach, expect, test } from 'bun:test'
import { chmodSync, chownSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseToken } from '../../mesh/identity/token.ts'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { tokenTail } from '../payload/packed-token.ts'
import { findToken, type TokenSources } from './token-source.ts'

let directory: string
let beside: string
let sources: TokenSources

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-token-test-'))
  beside = join(directory, 'skein.token')
  sources = { env: {}, installed: join(directory, 'join-token'), executable: join(directory, 'skein') }
  writeFileSync(sources.executable, 'some program')
})
afterEach(() => rmSync(directory, { recursive: true }))

const refusal = () =>
  Promise.resolve(findToken(sources)).then(
    (found) => `believed: ${found?.text}`,
    (error: Error) => error.message,
  )

test('the first of flag, environment, installation, file beside the executable, executable', async () => {
  expect(await findToken(sources)).toBeUndefined()
  writeFileSync(sources.executable, Buffer.concat([Buffer.from('some program'), tokenTail('packed')]))
  expect(await findToken(sources)).toEqual({ text: 'packed', from: 'the executable' })
  writeFileSync(beside, 'beside\n', { mode: 0o600 })
  expect(await findToken(sources)).toEqual({ text: 'beside', from: beside })
  writeFileSync(sources.installed!, 'installed\n', { mode: 0o600 })
  expect(await findToken(sources)).toEqual({ text: 'installed', from: 'skein install' })
  sources.env.SKEIN_TOKEN = 'environment'
  expect((await findToken(sources))?.text).toBe('environment')
  expect((await findToken({ ...sources, flag: 'flag' }))?.text).toBe('flag')
})

test('--join may name a file, which others cannot read as they can a command line', async () => {
  writeFileSync(beside, 'in a file\n', { mode: 0o600 })
  expect(await findToken({ ...sources, flag: beside })).toEqual({ text: 'in a file', from: '--join' })
})

testAsRoot('a token that another user wrote is not believed', async () => {
  writeFileSync(beside, 'foreign', { mode: 0o600 })
  chownSync(beside, 12345, 12345)
  expect(await refusal()).toStartWith(`${beside} belongs to user 12345, not to 0: remove it`)
})

test('nor one that others may write or read: the answer says what to do', async () => {
  writeFileSync(beside, 'open')
  for (const mode of [0o666, 0o644]) {
    chmodSync(beside, mode)
    expect(await refusal()).toEndWith(`(mode ${mode.toString(8)}): run chmod 600 ${beside}`)
  }
  chmodSync(beside, 0o600)
  expect(await findToken(sources)).toEqual({ text: 'open', from: beside })
})

test('nor a link, a pipe that nobody writes, or a file without end', async () => {
  writeFileSync(join(directory, 'other'), 'linked', { mode: 0o600 })
  symlinkSync('other', beside)
  expect(await refusal()).toStartWith(`${beside} is a link, where a join token is expected`)
  rmSync(beside)
  Bun.spawnSync(['mkfifo', '-m', '600', beside])
  expect(await refusal()).toStartWith(`${beside} is no file, where`)
  rmSync(beside)
  writeFileSync(beside, '', { mode: 0o600 })
  truncateSync(beside, 2 ** 40)
  expect(await refusal()).toStartWith(`${beside} is 1099511627776 bytes long, where`)
})

test('a token file that does not exist is named', async () => {
  const { text } = (await findToken({ ...sources, flag: beside }))!
  expect(() => parseToken(text)).toThrow(`${beside}: give --join a file that exists`)
})
