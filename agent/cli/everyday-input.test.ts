import { afterAll, expect, test } from 'bun:test'
import { closeSync, fchmodSync, fstatSync, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { timeOf } from '../feature/access/audit/command.ts'
import { serverUrl } from '../feature/access/users/index.ts'
import { listSnapshotsCall, takeSnapshotCall } from '../feature/data/backup/rpc.ts'
import { parseAsOf } from '../feature/data/backup/volume/command/restore.ts'
import { type AdminHandler, AdminRegistry, handle } from '../framework/admin-rpc.ts'
import { serveAdmin } from '../framework/admin-socket/server.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import { importImagesCall } from '../worker/rpc.ts'
import { runCommandLine } from './command-line.ts'
import { hideFromOthers } from './commands/kubeconfig.ts'

const { root, run, adminSocket } = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-input-')))
mkdirSync(run)
afterAll(() => rmSync(root, { recursive: true }))

async function skein(argv: string[], ...handlers: AdminHandler[]): Promise<string> {
  const server = await serveAdmin(adminSocket, new AdminRegistry(handlers))
  const lines: string[] = []
  const out = (text: string) => void lines.push(text)
  const terminal = { out, err: out, isOutTerminal: false, isErrTerminal: false, env: {} }
  const status = await runCommandLine([...argv, '--data-dir', root], terminal)
  await server.stop()
  return `${status} ${lines.join('')}`
}

test('image archives may be compressed', async () => {
  const echo = handle(importImagesCall, async ({ file }) => ({ images: [await Bun.file(file).text()] }))
  const add = async (content: string | Uint8Array) => {
    await Bun.write(join(root, 'archive'), content)
    return skein(['images', 'add', join(root, 'archive')], echo)
  }
  for (const content of ['app', Bun.gzipSync('app'), Bun.zstdCompressSync('app')])
    expect(await add(content)).toBe('0 imported app\n')
  expect(await add(Bun.gzipSync('app').subarray(0, 12))).toStartWith('1 skein: cannot decompress')
})

test('a snapshot succeeds while a node is away, but not if a destination fails', async () => {
  const take = (...problems: string[]) =>
    skein(
      ['backup', 'take'],
      handle(takeSnapshotCall, () => ({ name: 'a' })),
      handle(listSnapshotsCall, () => ({ snapshots: [], problems, silentNodes: 1 })),
    )
  expect(await take('away')).toStartWith('0 ')
  expect(await take('full', 'away')).toStartWith('1 ')
})

test("a kubeconfig's server is completed or refused", () => {
  const urls = ['a', 'a:443', 'fd00::1', 'https://a'].map((text) => serverUrl('--server', text, 6443))
  expect(urls).toEqual(['https://a:6443', 'https://a:443', 'https://[fd00::1]:6443', 'https://a'])
  for (const text of ['', 'a b', 'ftp://a', 'a:99999'])
    expect(() => serverUrl('--server', text, 6443)).toThrow('expected a URL')
})

test.each([
  [0o644, 0o600],
  [0o640, 0o640],
])("a kubeconfig's file is not left readable by everybody", (before, after) => {
  const file = openSync(join(root, 'config'), 'w')
  fchmodSync(file, before)
  hideFromOthers(file)
  expect(fstatSync(file).mode & 0o777).toBe(after)
  closeSync(file)
})

test('--since and --as-of accept the same times', () => {
  for (const text of ['yesterday 14:00', '2026-01-31 08:00', 'Jan 31, 2026, 8:00:05 PM', '2026-01-31T08:00:00+09:00'])
    expect(parseAsOf(text)).toBe(Date.parse(timeOf(text)) + 999)
  for (const text of ['2h', '-2h', '2h ago'])
    for (const timeMs of [parseAsOf(text), Date.parse(timeOf(text))])
      expect(Math.round((Date.now() - timeMs) / 3_600_000)).toBe(2)
  expect(timeOf('2026-01-31')).toBe('2026-01-31T00:00:00.000Z')
  expect(parseAsOf('2026-01-31')).toBe(Date.parse('2026-01-31T23:59:59.999Z'))
  for (const text of ['soon', '2026-02-30']) expect(() => parseAsOf(text)).toThrow('--as-of: expected')
  for (const text of ['soon', '99999999999d']) expect(() => timeOf(text)).toThrow('expected a duration')
})

test.each(['pack --out', 'backup save'])('skein %s checks the path before it calls the node', async (words) => {
  const write = (path: string) => skein([...words.split(' '), path])
  expect(await write(join(root, 'absent', 'file'))).toStartWith(`1 skein: cannot find the directory ${root}/absent:`)
  expect(await write(root)).toContain('is a directory')
})
