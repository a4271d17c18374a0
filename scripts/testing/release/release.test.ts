import { afterAll, expect, spyOn, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { groups } from '../../../test/conformance/groups.ts'
import { longParts, root } from '../parts.ts'
import { budgets, leftOut } from './budgets.ts'
import { minutesOf, partMinutes, releaseParts } from './parts.ts'
import { resultTable, runRelease } from './run.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-release-tests-'))
// The runner prints the output of the tests that are meant to fail.
const printing = spyOn(console, 'log').mockImplementation(() => {})
afterAll(() => {
  printing.mockRestore()
  rmSync(folder, { recursive: true })
})

test('every long test is in a part of at most 45 minutes, or is left out with a reason', () => {
  const parts = releaseParts()
  const names = longParts('').map(({ name }) => name)
  const planned = parts.flatMap(({ steps }) => steps.map(({ name }) => name))
  const files = new Set(planned.map((name) => name.replace(/:.*/, '')))
  expect([...files, ...Object.keys(leftOut)].sort()).toEqual(names.toSorted())
  expect(parts.filter(({ steps }) => minutesOf(steps) > partMinutes)).toEqual([])
  expect(Object.keys(budgets).filter((name) => !names.includes(name))).toEqual([])
  for (const { name } of groups) expect(planned).toContain(`test/conformance/groups:${name}`)
})

test('a budget sets only variables that its test reads', () => {
  for (const { file, environment = {} } of releaseParts().flatMap(({ steps }) => steps)) {
    const source = readFileSync(join(root, file), 'utf8').replace('selectGroups(', 'env.SKEIN_GROUP')
    expect([file, Object.keys(environment).filter((name) => !source.includes(`env.${name}`))]).toEqual([file, []])
  }
})

test('parts are chosen by name or area', () => {
  expect(releaseParts()[0]!.name).toBe('kubernetes-build')
  expect(releaseParts(['upgrade-1']).map(({ name }) => name)).toEqual(['upgrade-1'])
  expect(releaseParts(['upgrade']).length).toBeGreaterThan(1)
  expect(() => releaseParts(['nonsense'])).toThrow('there is no part nonsense')
})

function step(name: string, source: string) {
  const file = join(folder, `${name}.long.ts`)
  const imports = `import { test } from 'bun:test'\nimport { testIf } from '${root}/test/lab/conditional.ts'`
  writeFileSync(file, `${imports}\n${source}`)
  return { name, file: relative(root, file), minutes: 1 }
}

const passing = "test('works', () => {})"
const failing = "test('breaks', () => { throw new Error('broken') })"

test('a skip fails, and a second run of the same commit repeats only what failed', async () => {
  const skipping = `${passing}\ntestIf(false, 'needs a TPM')('locks', () => {})`
  const steps = [step('good', passing), step('bad', failing), step('skipping', skipping), step('empty', '')]
  const run = (commit: string) => runRelease([{ name: 'some', steps }], { commit, directory: join(folder, 'results') })
  const first = await run('abc123')
  expect(resultTable(first).replaceAll(/ +[\d.]+$/gm, '')).toBe(
    `PART  TEST      RESULT   PASSED  MINUTES
some  good      passed   1/1
some  bad       FAILED   0/1
some  skipping  SKIPPED  1/2
some  empty     FAILED   0/1`,
  )
  expect(first[2]!.failures.join()).toContain('locks (needs a TPM)')
  expect(await Bun.file(join(folder, 'results/good.json')).json()).toMatchObject({ commit: 'abc123', passed: 1 })

  steps.splice(0, 4, step('good', failing), step('bad', passing))
  expect((await run('abc123')).map(({ failed }) => failed)).toEqual([0, 0])
  expect((await run('abc123-modified')).map(({ failed }) => failed)).toEqual([1, 0])
})

test("a step's scale comes from its budget, and not from the caller's variables", async () => {
  const scales = { SKEIN_PATTERN: 'one', MINUTES: '1', LAPS: '1', FIRST_SEED: '9' }
  const variables = { ...scales, SKEIN_DEBIAN_MIRROR: 'file:/mirror' }
  // The Raft simulator's helper reads FIRST_SEED.
  const seen = `const { LAPS = 'all' } = process.env
    const unnamed = ['SKEIN_PATTERN', 'FIRST_SEED', 'SKEIN_DEBIAN_MIRROR'].map((name) => process.env[name])
    console.log(JSON.stringify([process.env.MINUTES, process.env.DAYS, LAPS, ...unnamed]))`
  const steps = [{ ...step('scaled', `${passing}\n${seen}`), environment: { DAYS: '40' } }]
  const before = { ...process.env }
  Object.assign(process.env, variables)
  await runRelease([{ name: 'some', steps }], { commit: 'abc123', directory: folder }).finally(() => {
    for (const name of Object.keys(variables)) delete process.env[name]
    Object.assign(process.env, before)
  })
  expect(readFileSync(join(folder, 'scaled.log'), 'utf8')).toContain('[null,"40","all",null,null,"file:/mirror"]')
})

test('a step whose result was lost in a power cut runs again', async () => {
  writeFileSync(join(folder, 'lost.json'), '')
  const parts = [{ name: 'some', steps: [step('lost', passing)] }]
  expect(await runRelease(parts, { commit: 'abc123', directory: folder })).toMatchObject([{ passed: 1 }])
})

test('a part ends at its time limit', async () => {
  const steps = [step('endless', "test('waits', () => Bun.sleep(100_000))"), step('late', passing)]
  const run = { commit: 'abc123', directory: join(folder, 'limited'), limitMinutes: 0.01 }
  const [endless, late] = await runRelease([{ name: 'some', steps }], run)
  expect(endless!.failures.join()).toContain('was ended by SIGKILL')
  expect(late!.failures.join()).toContain('its part had no time left')
})
