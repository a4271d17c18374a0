import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AdminRegistry, handle } from '../../../framework/admin-rpc.ts'
import { serveAdmin } from '../../../framework/admin-socket/server.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { readProfile } from './client/profile.ts'
import { command } from './command.ts'
import { extensionName } from './protocol/messages.ts'
import { addCall, removeCall } from './protocol/rpc.ts'

let dataDir: string
let out: string

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'skein-connect-'))
  out = join(dataDir, 'alice')
  mkdirSync(dataDirectoryAt(dataDir).run)
})
afterEach(() => rmSync(dataDir, { recursive: true, force: true }))

/** Returns the exit status or the error, and the number of profiles that the node is left with. */
async function add(whileWaiting: () => void = () => {}): Promise<[unknown, number]> {
  let profiles = 0
  const registry = new AdminRegistry([
    handle(addCall, () => {
      whileWaiting()
      profiles++
      return { id: 'abc', expiresMs: 0, text: 'keys', notes: [] }
    }),
    handle(removeCall, () => void profiles--),
  ])
  const served = serveAdmin(dataDirectoryAt(dataDir).adminSocket, registry)
  const subcommand = command.subcommands.find(({ name }) => name === 'add')!
  const run = async () => subcommand.run({ dataDir, out, days: '1' }, ['alice'], { print() {} } as never)
  const result = await run().catch(String)
  await served.stop()
  return [result, profiles]
}

test('an interrupted add leaves no file, and a repeated add leaves the first file', async () => {
  expect(await add(() => expect(existsSync(out)).toBe(false))).toEqual([0, 1])
  expect(await add()).toEqual([expect.stringContaining('the file exists'), 0])
  expect([readFileSync(out, 'utf8'), statSync(out).mode & 0o777]).toEqual(['keys', 0o600])
})

test('a profile that cannot be saved is removed again', async () => {
  expect(await add(() => writeFileSync(out, 'other'))).toEqual([expect.stringContaining('--out'), 0])
  expect(readFileSync(out, 'utf8')).toBe('other')
})

test.each(['utf8', 'utf16le'] as const)('a profile that Windows has saved as %s is read', async (encoding) => {
  const key = 'ab'.repeat(32)
  const directory = { nodes: [{ key, name: 's1', udp: [], webSocket: [] }], rendezvous: [] }
  const users = [{ user: { 'client-certificate-data': 'aGk=', 'client-key-data': 'aGk=' } }]
  const extensions = [{ name: extensionName, extension: { format: 1, seed: key, directory } }]
  writeFileSync(out, `\ufeffusers: ${JSON.stringify(users)}\r\nextensions: ${JSON.stringify(extensions)}\r\n`, encoding)
  expect(await readProfile(out)).toMatchObject({ directory })
})
