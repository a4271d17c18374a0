import { expect, test } from 'bun:test'
import { run } from '../../test/lab/command.ts'
import { safetyTests } from '../mutation/areas.ts'
import { affectedTests } from './affected.ts'
import { dependencyGraph, dependentsOf, executable } from './dependencies.ts'
import { allParts, root } from './parts.ts'
import { planRun } from './plan.ts'
import { withoutRoot } from './privileges.ts'
import { readRepository } from './repository.ts'

const jobsOf = (...args: string[]) => planRun(args).queue.jobs
const filesOf = (...args: string[]) => jobsOf(...args).flatMap(({ files }) => files)
const tests = allParts().flatMap(({ files }) => files)
const graph = dependencyGraph(readRepository(root))

test('a full run runs every file once, and only files that declare it keep root', () => {
  const jobs = jobsOf('--all')
  expect(jobs.flatMap(({ files }) => files).sort()).toEqual(tests.toSorted())
  const keepsRoot = (file: string) => jobs.find(({ files }) => files.includes(file))!.keepsRoot
  expect(keepsRoot('test/cluster/join.test.ts')).toBe(true)
  expect(keepsRoot('mesh/removal/own-directory.test.ts')).toBe(true)
  expect(keepsRoot('test/kubectl/objects.test.ts')).toBe(false)
})

test('the default tier accounts for every file: it runs, is skipped without root, or is left to --all', () => {
  const scene = 'test/cluster/protected-shop.test.ts'
  for (const hasRoot of [true, false]) {
    const { queue, skippedFiles, otherFiles, needsRoot } = planRun([], { hasRoot, cores: 2 })
    const files = queue.jobs.flatMap(({ files }) => files)
    expect([...files, ...skippedFiles, ...otherFiles].sort()).toEqual(tests.toSorted())
    expect(hasRoot ? files : skippedFiles).toContain(scene)
    expect(needsRoot).toBe(hasRoot)
    expect(files).toEqual(expect.arrayContaining(['test/checks/tools.test.ts', ...safetyTests()]))
    expect(otherFiles).toContain('test/kubectl/client-go.test.ts')
  }
})

test('a file that is named twice runs once', () => {
  expect(filesOf('mesh/raft', 'mesh').sort()).toEqual(filesOf('mesh').sort())
})

test('quick runs each file that needs no root once, and none with root', () => {
  const files = filesOf('quick')
  expect(new Set(files).size).toBe(files.length)
  expect(files).toContain('test/kubectl/objects.test.ts')
  expect(files).toContain('mesh/removal/own-directory.test.ts')
  expect(files).not.toContain('test/cluster/join.test.ts')
  expect(jobsOf('quick').filter(({ keepsRoot }) => keepsRoot)).toEqual([])
})

test('no test of quick uses the built executable', () => {
  const users = dependentsOf(graph, [executable])
  // The runner's own code names the executable without running it. The lock check's test starts the runner.
  users.delete('scripts/inputs/check.test.ts')
  expect(filesOf('quick').filter((file) => users.has(file) && !file.startsWith('scripts/testing/'))).toEqual([])
})

test('a change to the agent selects the tests of the executable, and not those of Raft', () => {
  const selection = affectedTests(['agent/main.ts'], tests, graph)
  const ofExecutable = tests.filter((file) => /^test\/(dashboard|executable|ingress|install|outside)\//.test(file))
  // The ingress scenes run only the proxy.
  expect(ofExecutable.filter((file) => !selection.has(file))).toEqual(['test/ingress/scenes.test.ts'])
  expect([...selection.keys()].filter((file) => file.startsWith('mesh/raft/'))).toEqual([])
})

test('without root, a file that declares its need fails with advice', async () => {
  const { exitCode, stderr } = await run(withoutRoot([process.execPath, `${root}/test/lab/needs-root.ts`]))
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('error: this needs root')])
})

test.each([[['--all']], [['--release']], [['cluster/join']]])(
  'without root, %j says at once what it needs',
  async (args) => {
    const { exitCode, stdout, stderr } = await run(withoutRoot([`${root}/scripts/test`, ...args]))
    expect([exitCode, stdout]).toEqual([2, '0 passed, 1 failed\n'])
    expect(stderr).toStartWith('These tests need root')
  },
)

test.each([
  [['quick', 'cluster/join'], 'all tests at cluster/join need root'],
  [['quick', 'nonsense'], 'no tests at nonsense'],
  [['changed', 'main', 'HEAD'], '`changed` takes one branch or commit'],
  [['--all', 'mesh'], '--all runs every part'],
  [['mesh', '--quick'], '--quick is an option of `changed`'],
])('%j is refused', (args, message) => expect(() => planRun(args)).toThrow(message))
