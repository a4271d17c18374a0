import '../../../../../../test/lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger as log } from '../../../../../../mesh/logger/logger.ts'
import { linkPayload } from '../../../../../../test/lab/linked-payload.ts'
import { openPayload } from '../../../../../payload/payload.ts'
import { unpackRestic } from '../../../../../payload/restic-program.ts'
import { memoryFiles } from '../test/memory-files.ts'
import { Restic } from './restic.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-locks-'))
afterAll(() => rmSync(directory, { recursive: true }))

test("a node removes its own stale lock, but not the lock of another node with the server's host name", async () => {
  const payload = await openPayload({ directory: await linkPayload(join(directory, 'payload')), log })
  const program = await unpackRestic(payload, join(directory, 'program'))
  const { signal } = new AbortController()
  const options = { program: async () => program, password: () => 'password', signal }
  // They differ only beyond the length of a host name.
  const [one, other] = ['1', '2'].map(
    (end) => new Restic({ ...options, directory, socketDirectory: directory, nodeName: `${'a'.repeat(63)}.b${end}` }),
  )
  const files = memoryFiles()
  await one!.run(files, ['init'])
  // The lock stays, and its process does not exist. That is how a running backup looks from another server.
  await one!.run({ ...files, remove: async () => {} }, ['snapshots'])
  await other!.run(files, ['unlock'])
  expect(await files.list('locks')).toHaveLength(1)
  await one!.run(files, ['unlock'])
  expect(await files.list('locks')).toEqual([])
}, 120_000)
