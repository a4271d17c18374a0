import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatToken, newToken } from '../../mesh/identity/token.ts'
import { messageOf } from '../../test/lab/failure.ts'
import { assignmentOf } from '../feature/data/backup/test/assignment.ts'
import { tokenTail } from '../payload/packed-token.ts'
import { assertTokenFits } from './join-or-create.ts'
import { assertNoPeerToken } from './token-source.ts'

const clusterKey = 'ab'.repeat(32)
const token = newToken(clusterKey, { members: [], rendezvous: [] })
const tokens = { peer: formatToken(token), edge: formatToken({ ...token, role: 'edge' }) }
const root = mkdtempSync(join(tmpdir(), 'skein-token-role-'))
afterAll(() => rmSync(root, { recursive: true }))

test.each([
  ['peer', 'edge'],
  ['edge', 'peer'],
] as const)('a member with the role %s refuses a token for the role %s', (role, other) => {
  const start = (text: string) =>
    assertTokenFits({ text, from: '--join' }, assignmentOf('shop', 1, false), clusterKey, role)
  start(tokens[role])
  expect(() => start(tokens[other])).toThrow('does not change the role')
})

test("an edge node does not join with a full peer's token in or beside its executable", async () => {
  const executable = join(root, 'skein')
  const pack = (text: string) => writeFileSync(executable, Buffer.concat([Buffer.alloc(100), tokenTail(text)]))
  pack(tokens.peer)
  expect(await messageOf(assertNoPeerToken(executable))).toContain('skein pack --edge')
  pack(tokens.edge)
  await assertNoPeerToken(executable)
  writeFileSync(`${executable}.token`, tokens.peer, { mode: 0o600 })
  expect(await messageOf(assertNoPeerToken(executable))).toContain('delete the file')
})
