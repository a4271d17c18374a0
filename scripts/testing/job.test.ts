import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { runQueues } from './job.ts'
import { root } from './parts.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-job-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('skipped tests are counted, and named with their reasons', async () => {
  const file = join(folder, 'some.test.ts')
  writeFileSync(
    file,
    `import { test } from 'bun:test'
    import { describeIf, testIf } from '${root}/test/lab/conditional.ts'
    testIf(true, 'needs nothing')('runs', () => {})
    testIf(false, 'needs <IPv6>')('listens', () => {})
    describeIf(false, 'needs a TPM')('a lock', () => test('opens', () => {}))`,
  )
  const files = [relative(root, file)]
  const job = { part: { name: 'some', files, limitMinutes: 1 }, files, keepsRoot: false, logFile: join(folder, 'log') }
  const outcome = (await runQueues([{ jobs: [job], width: 1 }])).outcomes.get(job)!
  expect(outcome).toMatchObject({ passed: 1, failed: 0, skipped: 2 })
  expect(outcome.skips.map((line) => line.replace(/.*\//, ''))).toEqual([
    'some.test.ts: listens (needs <IPv6>)',
    'some.test.ts: a lock > opens (needs a TPM)',
  ])
})
