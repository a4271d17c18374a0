import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { closeMemoryApi, openMemoryApi } from '../../../../api/local/test/memory-api.ts'
import { clusterrolebindings, clusterroles, namespaces } from '../../../../api/schema/generated/resources.ts'
import { AdminRegistry, handle } from '../../../framework/admin-rpc.ts'
import { serveAdmin } from '../../../framework/admin-socket/server.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { readProfile } from './client/profile.ts'
import { command } from './command.ts'
import { extensionName } from './protocol/messages.ts'
import { addCall, removeCall } from './protocol/rpc.ts'
import { addProfile } from './server/add-profile.ts'
import { grantNotes } from './server/grant-notes.ts'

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
  const users = [{ name: 'a', user: { 'client-certificate-data': 'aGk=', 'client-key-data': 'aGk=' } }]
  const extensions = [{ name: extensionName, extension: { format: 1, seed: key, directory } }]
  writeFileSync(out, `\ufeffusers: ${JSON.stringify(users)}\r\nextensions: ${JSON.stringify(extensions)}\r\n`, encoding)
  expect(await readProfile(out)).toMatchObject({ directory })
})

test("the name of a node's root user is refused", async () => {
  const request = { user: 'skein:root', groups: [], days: 1 }
  await expect(addProfile({} as never, {} as never, request)).rejects.toThrow('choose another')
})

test('adding a user reports what the user gets beyond the role', async () => {
  const memory = await openMemoryApi()
  const { client, api } = memory
  const notes = (role: string, verbs: string[], resources: string[]) =>
    client
      .resource(clusterroles)
      .create({ metadata: { name: role }, rules: [{ apiGroups: [''], verbs, resources }] })
      .then(() => grantNotes(api.registry.view(), { user: 'bob', role, namespace: 'default' }).join())
  try {
    expect(await notes('reader', ['get'], ['pods'])).toBe('')
    expect(await notes('confined', ['create'], ['pods'])).toBe('')
    expect(await notes('owner', ['*'], ['*'])).toBe('')
    const metadata = { labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } }
    await client.resource(namespaces).patch('default', { metadata }, { type: 'merge' })
    expect(await notes('writer', ['create'], ['pods'])).toContain('privileged pods')
    const apiGroup = 'rbac.authorization.k8s.io'
    await client.resource(clusterrolebindings).create({
      metadata: { name: 'old' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'owner' },
      subjects: [{ apiGroup, kind: 'User', name: 'bob' }],
    })
    expect(await notes('viewer', ['get'], ['pods'])).toContain('also has these roles from earlier bindings: owner')
  } finally {
    await closeMemoryApi(memory)
  }
})
