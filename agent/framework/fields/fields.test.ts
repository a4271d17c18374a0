import { expect, test } from 'bun:test'
import { Fields } from './fields.ts'

test.each<[unknown, (fields: Fields) => unknown, string]>([
  [0, (spec) => spec.text('a'), 'spec.a: expected a string'],
  ['', (spec) => spec.required('a'), 'spec.a: a value is required'],
  ['true', (spec) => spec.flag('a'), 'spec.a: expected true or false'],
  [1.5, (spec) => spec.number('a', 1, 2), 'spec.a: expected a whole number from 1 to 2'],
  [false, (spec) => spec.child('a'), 'spec.a: expected a mapping'],
  ['b', (spec) => spec.texts('a'), 'spec.a: expected a list'],
  [['', null], (spec) => spec.texts('a'), 'spec.a[1]: a value is required'],
  [[1, 2, 3], (spec) => spec.texts('a'), 'spec.a: expected at most 2 items'],
  [
    [{ nmae: 1 }],
    (spec) => spec.children('a', ['port', 'name']),
    'spec.a[0].nmae: unknown field; the nearest valid field is "name"',
  ],
])('%j is refused with its path', (a, read, message) => {
  expect(() => read(new Fields({ a }, 'spec', undefined, { maxItems: 2 }))).toThrow(message)
})
