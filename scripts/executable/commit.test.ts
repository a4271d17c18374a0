import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../inputs/run.ts'
import { readCommit } from './commit.ts'

const clone = mkdtempSync(join(tmpdir(), 'skein-commit-'))
afterAll(() => rmSync(clone, { recursive: true }))

test('a new source file counts as a change, and a download beside the source does not', async () => {
  expect(readCommit(clone)).toBe('unknown')
  run(['git', 'init', '--quiet'], clone)
  run(['git', '-c', 'user.name=a', '-c', 'user.email=a@test', 'commit', '--allow-empty', '--message=first'], clone)
  await Bun.write(join(clone, 'skein-inputs.tar.gz'), '')
  expect(readCommit(clone)).toMatch(/^[0-9a-f]{12}$/)
  await Bun.write(join(clone, 'agent/new.ts'), '')
  expect(readCommit(clone)).toMatch(/^[0-9a-f]{12}-modified$/)
})
