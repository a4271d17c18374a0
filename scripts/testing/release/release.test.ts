import { afterAll, expect, spyOn, test } from 'bun:test'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { groups } from '../../../test/conformance/groups.ts'
import { replaceFile, sha256 } from '../../inputs/cache.ts'
import releases from '../../releases.json'
import { allParts, longParts, root } from '../parts.ts'
import { variablesIn } from './environment.ts'
import { gateMinutes, gateParts, selectParts } from './gate.ts'
import { readInputs, resultsFile } from './inputs.ts'
import { blockers, gateRule, rotationRule, stepTable } from './report.ts'
import { type Result, Results } from './results.ts'
import { rotationMinutes, rotationSteps, turns } from './rotation.ts'
import { type RunContext, runPart } from './run.ts'
import { expectedMinutes, isLong, longStep, type Step } from './steps.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-release-tests-'))
// The runner prints the output of the tests that are meant to fail.
const printing = spyOn(console, 'log').mockImplementation(() => {})
afterAll(() => {
  printing.mockRestore()
  rmSync(folder, { recursive: true })
})

const gate = gateParts((file) => file.startsWith('test/checks/'))
const allSteps = [...gate.flatMap(({ steps }) => steps), ...rotationSteps()]
const namesOf = (named: Iterable<{ name: string }>) => [...named].map(({ name }) => name)

test('the recorded passes fit the allowances, and the allowances fit four hours', () => {
  const results = new Results(join(root, resultsFile))
  expect(
    namesOf(gate.filter((part) => expectedMinutes(part.steps, part.width, results) > part.allowedMinutes)),
  ).toEqual([])
  expect(gate.reduce((sum, part) => sum + part.allowedMinutes, 0)).toBeLessThanOrEqual(gateMinutes)
})

test('every test is in the gate or the rotation', () => {
  const [long, names] = [longParts(''), namesOf(allSteps)]
  const wanted = [...allParts(), ...long].flatMap(({ files }) => files)
  expect([...new Set(allSteps.flatMap(({ files }) => files))].sort()).toEqual(wanted.sort())
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([])
  for (const { name } of groups) expect(names).toContain(`test/conformance/groups:${name}`)
})

test('a step sets only variables that its test reads', () => {
  for (const { name, files, environment = {} } of allSteps.filter(isLong)) {
    const source = readFileSync(join(root, files[0]!), 'utf8')
    const read = variablesIn(source.replace('selectGroups(', 'env.SKEIN_GROUP ').replace('seedsToRun(', 'env.SEEDS '))
    expect([name, Object.keys(environment).filter((variable) => !read.includes(variable))]).toEqual([name, []])
  }
})

test('parts and steps are chosen by name', () => {
  expect(namesOf(selectParts(gate, ['upgrade-recovery', 'ci']))).toEqual(['ci', 'upgrade-recovery'])
  expect(namesOf(selectParts(gate, ['test/fault/restore'])[0]!.steps)).toEqual(['test/fault/restore'])
  expect(() => selectParts(gate, ['ci', 'nonsense'])).toThrow('no part or step nonsense')
})

test('a key depends on the product, the test and its settings, and on nothing else', () => {
  const used = {
    'test/a.long.ts': "import { program } from './lab/helper.ts'\n",
    'test/lab/helper.ts': "join(import.meta.dir, 'program.ts', '../../dist/skein')\n",
    'test/lab/program.ts': '',
    'test/lab/pod.yaml': '',
    'agent/main.ts': '',
    'scripts/inputs.lock': '',
    'package.json': '{}',
  }
  const unused = ['docs/a.md', 'agent/DESIGN.md', 'agent/a.test.ts', 'test/b.long.ts', 'dist/skein', resultsFile]
  const clone = (name: string) => {
    for (const [file, text] of Object.entries(used)) replaceFile(join(folder, name, file), text)
    for (const file of unused) replaceFile(join(folder, name, file), name)
    Bun.spawnSync(['git', 'init', join(folder, name)])
    return readInputs(join(folder, name)).keyOf
  }
  const [keyOf, keyInOther, long] = [clone('one'), clone('other'), longStep('test/a')]
  expect(keyInOther(long)).toBe(keyOf(long))
  expect(keyOf({ ...long, environment: { SEEDS: '1' } })).not.toBe(keyOf(long))
  const invalidates = (step: Step) => (file: string) => {
    const before = keyOf(step)
    appendFileSync(join(folder, 'one', file), '\n')
    return keyOf(step) !== before
  }
  expect([...Object.keys(used), ...unused].filter(invalidates(long))).toEqual(Object.keys(used))
  const check = { ...long, files: ['test/checks/docs.test.ts'] }
  expect(['docs/a.md', resultsFile].filter(invalidates(check))).toEqual(['docs/a.md'])
})

function step(name: string, source: string): Step {
  const file = join(folder, `${name}.long.ts`)
  const imports = `import { test } from 'bun:test'\nimport { testIf } from '${root}/test/lab/conditional.ts'`
  writeFileSync(file, `${imports}\n${source}`)
  return { name, files: [relative(root, file)] }
}

const passing = "test('works', () => {})"
const failing = "test('breaks', () => { throw new Error('broken') })"

function contextOf(steps: Step[]): RunContext {
  const keyOf = ({ files }: Step) => sha256(readFileSync(join(root, files[0]!)))
  const keys = new Map(steps.map((step) => [step.name, keyOf(step)]))
  return { results: new Results(join(folder, 'results.tsv')), keys, keyOf, directory: folder }
}

const run = (steps: Step[], allowedMinutes = 2) =>
  runPart({ name: 'some', width: 2, allowedMinutes, steps }, contextOf(steps))

test('a second run repeats only the steps that did not pass or have changed', async () => {
  const good = step('good', `${passing}\nconsole.log('Exception: no image')`)
  const skipping = step('skipping', `${passing}\ntestIf(false, 'needs a TPM')('locks', () => {})`)
  const steps = [good, step('bad', failing), skipping, step('empty', '')]
  expect((await run(steps)).skips.join()).toContain('locks (needs a TPM)')
  expect(stepTable(steps, gateRule, contextOf(steps), Date.now() + 3 * 86_400_000)).toMatch(
    /good +passed +[\d-]+ +3d .*\nbad +FAILED.*\nskipping +skipped.*\nempty +FAILED.*\nException in good: no image/,
  )
  expect(blockers(steps, [], contextOf(steps))).toHaveLength(3)
  expect(await run([good, step('bad', passing)])).toMatchObject({ passed: 1, failed: 0 })
  expect(await run([step('good', failing), step('bad', passing)])).toMatchObject({ passed: 0, failed: 1 })
})

test('a pass does not count if its files changed during the run', async () => {
  const { failures } = await run([step('edited', "test('edits', () => Bun.write(import.meta.path, ''))")])
  expect(failures.join()).toContain('changed during the run')
  expect(contextOf([]).results.last('edited', 'passed')).toBeUndefined()
})

/** Days count from the last release. */
const dateOf = (day: number) => new Date(Date.parse(releases.at(-1)!.date) + day * 86_400_000).toISOString()

function record(step: string, verdict: Result['verdict'], day: number, seconds = 60): void {
  contextOf([]).results.record({ step, verdict, date: dateOf(day), seconds, key: 'k' })
}

test('the rotation starts with the oldest pass, and passes over what does not fit', () => {
  record('recent', 'passed', 3)
  record('unable', 'skipped', 4)
  record('old', 'passed', 2)
  record('slow', 'passed', 1, 600)
  const steps = ['unable', 'recent', 'old', 'slow', 'never'].map((name) => longStep(name))
  const within = (minutes: number) => namesOf(turns(steps, contextOf([]).results, () => minutes))
  expect(within(10)).toEqual(['never', 'slow', 'old', 'recent', 'unable'])
  expect(within(1)).toEqual(['never', 'old', 'recent', 'unable'])
  expect(within(-0.1)).toEqual([])
})

test('a failure in the rotation blocks a release until a later pass', () => {
  const blocked = () => blockers([], [longStep('rare')], contextOf([]))
  record('rare', 'failed', 2)
  record('rare', 'skipped', 3)
  // From another machine.
  appendFileSync(join(folder, 'results.tsv'), `rare\tpassed\t${dateOf(1)}\t1\tk\n`)
  expect(blocked()).toEqual([expect.stringContaining(`rare failed on ${dateOf(2).slice(0, 10)}`)])
  expect(contextOf([]).results.validPass('rare', 'k')).toBeUndefined()
  record('rare', 'passed', 4)
  expect(blocked()).toEqual([])
})

test('each step of the rotation must have passed since the last release, within the time of the rotation', () => {
  const steps = [longStep('due')]
  const blocked = () => blockers([], steps, contextOf([]))
  const missing = [expect.stringContaining(`due has not passed since ${releases.at(-1)!.version}`)]
  expect(blocked()).toEqual(missing)
  record('due', 'passed', -1)
  expect(stepTable(steps, rotationRule, contextOf([]))).toContain(`before ${releases.at(-1)!.version}`)
  record('due', 'skipped', 1)
  expect(blocked()).toEqual(missing)
  record('due', 'passed', 2, rotationMinutes * 60)
  expect(blocked()).toEqual([])
  record('beside', 'passed', 2, rotationMinutes * 60)
  steps.push(longStep('beside'))
  expect(blocked()).toEqual([])
  record('after', 'passed', 2, 1)
  steps.push(longStep('after'))
  expect(blocked()).toEqual([expect.stringContaining(`the rotation takes ${rotationMinutes + 1} of`)])
})

test("a step's scale comes from its definition, and not from the caller's variables", async () => {
  const scales = { SKEIN_PATTERN: 'one', MINUTES: '1', LAPS: '1', FIRST_SEED: '9' }
  const variables = { ...scales, SKEIN_DEBIAN_MIRROR: 'file:/mirror' }
  // The Raft simulator's helper reads FIRST_SEED.
  const seen = `const { LAPS = 'all' } = process.env
    const unnamed = ['SKEIN_PATTERN', 'FIRST_SEED', 'SKEIN_DEBIAN_MIRROR'].map((name) => process.env[name])
    console.log(JSON.stringify([process.env.MINUTES, process.env.DAYS, LAPS, ...unnamed]))`
  const steps = [{ ...step('scaled', `${passing}\n${seen}`), environment: { DAYS: '40' } }]
  const before = { ...process.env }
  Object.assign(process.env, variables)
  await run(steps).finally(() => {
    for (const name of Object.keys(variables)) delete process.env[name]
    Object.assign(process.env, before)
  })
  expect(readFileSync(join(folder, 'scaled.log'), 'utf8')).toContain('[null,"40","all",null,null,"file:/mirror"]')
})

test('a damaged record is reported', () => {
  writeFileSync(join(folder, 'damaged.tsv'), '=======\n')
  expect(() => new Results(join(folder, 'damaged.tsv'))).toThrow('not a result; remove it: =======')
})

const endless = "test('waits', () => Bun.sleep(100_000))"

test("at the end of a part's allowance, its steps are killed or not started", async () => {
  const { failures } = await run(
    ['a', 'b', 'late'].map((name) => step(name, endless)),
    0.02,
  )
  expect(failures.join()).toMatch(/was ended by SIGKILL.*minutes are used up/)
  expect(contextOf([]).results.last('late', 'failed')).toBeUndefined()
})

test('an interruption keeps the passes of the finished steps', async () => {
  const interrupting = `process.kill(${process.pid}, 'SIGINT')\n${endless}`
  const steps = [step('finished', passing), step('running', endless), step('interrupting', interrupting)]
  expect(await run(steps).catch(String)).toContain('interrupted by SIGINT')
  expect(stepTable(steps, gateRule, contextOf(steps))).toMatch(
    /finished +passed.*\nrunning +no pass.*\ninterrupting +no pass/,
  )
})
