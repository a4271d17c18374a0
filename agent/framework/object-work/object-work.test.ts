import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WorkBudget, weightOf } from './budget.ts'
import { CrashRecord } from './crash-record.ts'
import { Quarantine } from './quarantine.ts'

let directory: string
const file = () => join(directory, 'object-work')
const object = (name: string, more = {}) => ({ metadata: { name, uid: name, namespace: 'a', generation: 1, ...more } })

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-object-work-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

/** Runs a process that is killed while it works on the object `bad`. Returns what it printed. */
function agent(...objects: object[]): string {
  const program = `
    import { quarantine } from '${import.meta.dir}/quarantine.ts'
    quarantine.open('${directory}', console)
    for (const one of ${JSON.stringify(objects)})
      console.log(quarantine.run(one, () => one.metadata.name === 'bad' && process.kill(process.pid, 'SIGKILL')).reason ?? 'done')
    quarantine.close()`
  const { stdout, signalCode } = Bun.spawnSync([process.execPath, '-e', program])
  return `${stdout}${signalCode ?? 'stopped'}`.replaceAll('\n', ' ')
}

test('an object is set aside after the second death, also across restarts, until it is changed', () => {
  const runs = [1, 2, 3, 4].map((n) => agent(object('good'), object('bad', { resourceVersion: `${n}` })))
  expect(runs).toEqual(['done SIGKILL', 'done SIGKILL', 'done SetAside stopped', 'done SetAside stopped'])
  expect(agent(object('bad', { generation: 2 }))).toBe('SIGKILL')
  expect(agent(object('bad', { annotations: { retry: '1' } }))).toBe('SIGKILL')
}, 60_000)

test.each([
  ['a crash', 'boot-1', ['00000000000000bb', '00000000000000aa']],
  ['a power cut', 'boot-2', ['00000000000000bb']],
])('the culprits in a stored record after %s', (_, bootId, culprits) => {
  writeFileSync(file(), '00000000000000aa\nboot-1\n00000000000000bb\n\0\0torn')
  const record = new CrashRecord(file(), bootId)
  record.close()
  expect(record.culprits).toEqual(culprits)
})

test('work writes nothing after a graceful stop', () => {
  new CrashRecord(file(), 'boot').close()
  const record = new CrashRecord(file(), 'boot')
  const read = () => readFileSync(file(), 'utf8')
  expect(record.during(() => '00000000000000aa', read)).toBe(read())
  record.close()
})

test('work that throws or blocks twice costs only its object', () => {
  const quarantine = new Quarantine(5)
  const block = () => {
    const [startMs, usage] = [performance.now(), process.cpuUsage()]
    while (performance.now() - startMs < 20 || process.cpuUsage(usage).user < 20_000);
    return 'done'
  }
  const results = ['slow', 'slow', 'slow', 'other'].map((name) => quarantine.run(object(name), block))
  expect(results).toMatchObject(['done', 'done', { reason: 'SetAside' }, 'done'])
  expect(quarantine.run(object('typo'), () => JSON.parse('{'))).toMatchObject({ reason: 'SetAside' })
})

test('older objects are charged first, and a refused object costs nothing', () => {
  const costs = [6, 11, 6, 6, 3]
  const all = costs.map((_, at) => object(`${at}`))
  const budget = () => new WorkBudget({ unit: 'bytes', perObject: 10, perNamespace: () => 15, advice: '' })
  const fits = all.map(
    (one) => !budget().chargeAfterOlder(one, all.toReversed(), ({ metadata }) => costs[+metadata.name]!),
  )
  expect(fits).toEqual([true, false, true, false, true])
  expect(weightOf({ ab: ['cde', null] })).toBe(4 * 16 + 5)
})
