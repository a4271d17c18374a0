import { expect, test } from 'bun:test'
import { ItemFilter } from './filter.ts'
import { parseLabelSelector } from './label-selector.ts'
import { fieldRules, matchesLabels, parseFieldSelector } from './selector.ts'

// Cases from k8s.io/apimachinery/pkg/labels/selector_test.go and pkg/fields/selector_test.go, reworded.

const labels = { env: 'prod', tier: 'web', n: '5', 'example.com/x': '' }

test.each([
  ['', true],
  ['env=prod', true],
  ['env==prod,tier=web', true],
  ['env=prod,tier=db', false],
  ['env!=prod', false],
  ['absent!=x', true],
  ['env', true],
  ['!env', false],
  ['!absent', true],
  ['absent', false],
  ['env in (prod, test)', true],
  ['env in (test)', false],
  ['env notin (test)', true],
  ['absent notin (test)', true],
  ['absent in (test)', false],
  ['example.com/x=', true],
  ['example.com/x in ()', true],
  ['n>4', true],
  ['n>5', false],
  ['n<6', true],
  ['absent>1', false],
  [' env = prod , tier in (web) ', true],
  ['env in(prod),tier notin(db)', true],
  ['env in (,prod)', true],
  ['example.com/x in (,)', true],
  ['!in', true],
  ['in in (in, notin)', false],
  ['env!=notin', true],
  ['env=', false],
  [' ', true],
])('label selector %p matches: %p', (text, expected) => {
  expect(matchesLabels(parseLabelSelector(text), labels)).toBe(expected)
  // Long selectors go by the labels that there are.
  const more = Array.from({ length: 20 }, (_, index) => `!more-${index}`)
  expect(matchesLabels(parseLabelSelector([...(text.trim() ? [text] : []), ...more].join(',')), labels)).toBe(expected)
})

test.each([
  '=x',
  'a=b,',
  'a in',
  'a in (b',
  'a in b',
  'a in (b c)',
  'a in (=)',
  'a b',
  '!',
  '!a=b',
  'n>x',
  'n>99999999999999999999',
  'a===b',
  ',a',
  'a,,b',
  'x/y/z',
  '/x',
  '-a',
  'a=-b',
  'a in (b,-c)',
  `a=${'b'.repeat(64)}`,
  'a=b=c',
  'a)',
  '(',
])('label selector %p is refused', (text) => {
  expect(() => parseLabelSelector(text)).toThrow()
})

test.each([
  ['a=1', true],
  ['a==1,b=2', true],
  ['a!=1', false],
  ['a!=2,b!=1', true],
  ['b=', false],
  ['c=', true],
  ['d=x\\,y', true],
  [',a=1,', true],
])('field selector %p matches: %p', (text, expected) => {
  const values: Record<string, string> = { a: '1', b: '2', c: '', d: 'x,y' }
  const requirements = parseFieldSelector(text)
  expect(fieldRules(requirements).matchesBy((field) => values[field]!)).toBe(expected)
})

test('a field that cannot be selected by is named', () => {
  const select = (fieldSelector: string, namespaced: boolean, fields?: object) => () =>
    new ItemFilter({ fieldSelector }, { namespaced, strategy: { fields: fields as never } })
  expect(select('spec.x=1', true)).toThrow('"spec.x" is not a known field selector')
  expect(select('spec.x=1', true, {})).toThrow('field label not supported: spec.x')
  expect(select('nonsense', true)).toThrow("can't understand 'nonsense'")
  expect(select('a =1', true, { a: String })).toThrow('field label not supported: a ')
  expect(select('toString=1', true, {})).toThrow('field label not supported: toString')
  // Kinds without a namespace that name their fields have none to select by.
  expect(select('metadata.namespace=a', false, {})).toThrow('field label not supported')
  for (const fields of [undefined, {}]) expect(select('metadata.namespace=a', true, fields)).not.toThrow()
})

test.each(['a=b=c', 'a=b\\', 'a=b\\c'])('the field selector %p is refused', (text) => {
  expect(() => parseFieldSelector(text)).toThrow('needs a backslash before it')
})

test('an object is asked once for each of its fields and labels, however long the selector', () => {
  let count = 0
  const fields = fieldRules(parseFieldSelector(Array.from({ length: 1000 }, (_, n) => `a!=${n}`).join(',')))
  const readField = () => {
    count++
    return 'x'
  }
  expect(fields.matchesBy(readField)).toBe(true)
  expect(count).toBe(1)
  const counted = new Proxy(labels, {
    getOwnPropertyDescriptor(target, name) {
      count++
      return Reflect.getOwnPropertyDescriptor(target, name)
    },
  })
  expect(matchesLabels(parseLabelSelector(Array.from({ length: 1000 }, (_, n) => `!k${n}`).join(',')), counted)).toBe(
    true,
  )
  expect(count).toBeLessThan(20)
})
