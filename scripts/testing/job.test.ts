import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { root } from './parts.ts'
import { runQueue } from './queue.ts'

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
  const outcome = (await runQueue({ jobs: [job], width: 1 }, folder)).outcomes.get(job)!
  expect(outcome).toMatchObject({ passed: 1, failed: 0, skipped: 2 })
  expect(outcome.costs.get(files[0]!)).toMatchObject({ tests: 1 })
  expect(outcome.skips.map((line) => line.replace(/.*\//, ''))).toEqual([
    'some.test.ts: listens (needs <IPv6>)',
    'some.test.ts: a lock > opens (needs a TPM)',
  ])
})

testAsRoot('Ctrl-C stops the running test, removes its hosts and disks, and starts no further test', async () => {
  const [file, names] = [join(folder, 'endless.test.ts'), join(folder, 'names')]
  writeFileSync(
    file,
    `import { test } from 'bun:test'
    import { appendFileSync } from 'node:fs'
    import { Host } from '${root}/test/lab/host.ts'
    import { SmallDisk } from '${root}/test/lab/small-disk.ts'
    test('waits', async () => {
      await SmallDisk.mount('${tmpdir()}/skein-lab-job-' + process.pid + '/a/data', 8)
      appendFileSync('${names}', (await Host.create('skein-job-' + process.pid + '-a')).name)
      process.kill(process.ppid, 'SIGINT')
      await new Promise(() => {})
    })`,
  )
  const files = [relative(root, file)]
  const job = { part: { name: 'endless', files, limitMinutes: 1 }, files, keepsRoot: true }
  const failure = await failureOf(runQueue({ jobs: [job, job], width: 1 }, folder))
  expect(failure).toMatchObject({ message: expect.stringContaining('interrupted by SIGINT') })
  const name = readFileSync(names, 'utf8')
  expect(name).toMatch(/^skein-job-\d+-a$/)
  expect(existsSync(`/run/netns/${name}`)).toBe(false)
  expect(existsSync(join(tmpdir(), `skein-lab-job-${name.split('-')[2]}`))).toBe(false)
})

testAsRoot("a failed job keeps its nodes' logs and runs once, and its mounts were its own", async () => {
  const [file, runs] = [join(folder, 'failing.test.ts'), join(folder, 'runs')]
  writeFileSync(
    file,
    `import { test } from 'bun:test'
    import { appendFileSync, readFileSync } from 'node:fs'
    test('fails', async () => {
      const server = '${tmpdir()}/skein-lab-job-' + process.pid + '/a'
      await Bun.$\`mkdir -p \${server} && mount -t tmpfs none \${server}\`
      appendFileSync(server + '/agent.log', 'last words')
      appendFileSync('${runs}', 'shared: ' + readFileSync('/proc/${process.pid}/mounts', 'utf8').includes(server))
      throw new Error('expected')
    })`,
  )
  const files = [relative(root, file)]
  const job = { part: { name: 'failing', files, limitMinutes: 1 }, files, keepsRoot: true }
  const { failed, failures, costs } = (await runQueue({ jobs: [job], width: 1 }, folder)).outcomes.get(job)!
  expect([failed, costs.size, readFileSync(runs, 'utf8')]).toEqual([1, 0, 'shared: false'])
  const cwd = failures.at(-1)!.replace('logs of failing: ', '')
  const logs = [...new Bun.Glob('*/a/agent.log').scanSync({ cwd, absolute: true })]
  expect(logs.map((log) => readFileSync(log, 'utf8'))).toEqual(['last words'])
})
