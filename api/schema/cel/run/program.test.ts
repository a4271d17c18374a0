import { expect, test } from 'bun:test'
import { dynType } from '../type.ts'
import { takeSteps } from '../value/budget.ts'
import { toText } from '../value/convert.ts'
import { jsonValue } from '../value/json.ts'
import {
  CelError,
  CelMap,
  Duration,
  List,
  Opaque,
  Optional,
  Timestamp,
  TypeName,
  Uint,
  type Value,
} from '../value/value.ts'
import { compileCel, type Program } from './program.ts'

interface Answer {
  expression: string
  value?: string
  error?: string
  cost: number
}

/** Made by evaluate.go, which stands beside it. */
const file = new URL('../../../../test/fixtures/cel/values/answers.gz', import.meta.url)
const names = ['object', 'oldObject', 'request', 'self']
const variables = Object.fromEntries(names.map((name) => [name, dynType]))

/** As evaluate.go writes them. */
function show(value: Value): string {
  if (typeof value === 'string') return `'${value}'`
  if (typeof value === 'number')
    return Number.isFinite(value) ? value.toExponential(6).replace(/e([+-])(\d)$/, 'e$10$2') : String(toText(value))
  if (value instanceof Uint8Array) return `b${Buffer.from(value).toString('hex')}`
  if (value instanceof Uint) return `${value.value}u`
  if (value instanceof List) return `[${[...value].map(show).join()}]`
  if (value instanceof CelMap) {
    const entries = [...value.keys()].map((key) => `${show(key)}:${show(value.get(key)!)}`)
    return `{${entries.sort().join()}}`
  }
  if (value instanceof Optional) return value.value === undefined ? 'none' : `optional ${show(value.value)}`
  if (value instanceof TypeName) return `type ${value.name}`
  if (value instanceof Timestamp || value instanceof Duration) return String(toText(value))
  return value instanceof Opaque ? value.type : String(value)
}

test('an expression has the value that Kubernetes gives it, at the same cost', async () => {
  const lines = Buffer.from(Bun.gunzipSync(await Bun.file(file).bytes()))
    .toString()
    .trim()
    .split('\n')
  const empty = jsonValue({})
  const given = { object: empty, oldObject: empty, request: empty, self: jsonValue(JSON.parse(lines[0]!)) }
  const answers = lines.slice(1).map((line): Answer => JSON.parse(line))
  expect(answers.length).toBeGreaterThan(4000)
  const wrong: object[] = []
  for (const { expression, value, cost } of answers) {
    const outcome = (compileCel(expression, { variables }) as Program).evaluate(given)
    const got = outcome.value instanceof CelError ? undefined : show(outcome.value)
    // What fails costs a little more or less: nobody reckons on.
    const isAlike = got === value && (value === undefined || outcome.cost === cost)
    if (!isAlike) wrong.push({ expression, value, got, cost, ours: outcome.cost })
  }
  expect(wrong).toEqual([])
}, 60_000)

test('what is reckoned before a run leaves the next ones as much as ever', () => {
  takeSteps(1_000_000_000)
  expect((compileCel(`bytes('${'a'.repeat(1000)}').size()`, { variables }) as Program).evaluate({}).value).toBe(1000n)
})

test('what is no list fails where one is wanted', () => {
  const self = jsonValue({ text: 'a', map: { a: 1 } })
  for (const source of ["'a' in self.text", 'self.map.sortBy(x, x)']) {
    const { value } = (compileCel(source, { variables }) as Program).evaluate({ self })
    expect(value).toMatchObject({ message: expect.stringContaining('no such overload') })
  }
})

test('a time zone that no calendar has is none', () => {
  const source = "timestamp('2020-01-01T00:00:00Z').getHours(self.zone)"
  const self = jsonValue({ zone: '99999999999999999:00' })
  expect((compileCel(source, { variables }) as Program).evaluate({ self }).value).toEqual(
    new CelError('unknown time zone 99999999999999999:00'),
  )
})

test('a runaway expression ends', () => {
  const self = jsonValue({ list: Array.from({ length: 1000 }, (_, i) => i), text: 'a'.repeat(100_000) })
  const doubled = (start: string, by: string) =>
    `${start}${Array.from({ length: 80 }, (_, i) => `.optMap(x${i}, ${by.replaceAll('x', `x${i}`)})`).join('')}`
  const hostile = [
    'self.list.all(a, self.list.all(b, self.list.all(c, a + b + c >= 0)))',
    doubled('optional.of(self.list)', 'x + x'),
    doubled('optional.of(self.text)', 'x + x'),
    `${doubled('optional.of(self.list)', '[x, x]')} == ${doubled('optional.of(self.list)', '[x, x]')}`,
    'lists.range(1000000000000).size() > 0',
    "self.list.map(a, self.text.replace('a', self.text)).size() > 0",
    'self.list.map(a, self.list).flatten().sort().distinct().size() > 0',
    "self.list.map(a, self.text.matches('(a+)+b')).size() > 0",
    "self.list.map(a, self.text).join('').size() > 0",
    // Patterns that the object brings: long, repeated, and tried on a long text.
    "'a'.matches(self.text)",
    "self.text.matches('(a{10}){100}' + self.text.substring(0, 99))",
    "self.text.matches(self.text.substring(0, 2000).replace('a', 'a*'))",
    "'b'.matches(self.list.map(a, 'a{1000}').join())",
    "'%s'.format([self.list.map(a, self.text)]).size() > 0",
    "'%.999999999e'.format([1.5]).size() > 0",
  ]
  const outcomes = hostile.map((source) => {
    const { value, isExceeded } = (compileCel(source, { variables }) as Program).evaluate({ self })
    return isExceeded && (value as CelError).message
  })
  expect(outcomes).toEqual(hostile.map(() => 'operation cancelled: actual cost limit exceeded'))
}, 60_000)
