import { expect, test } from 'bun:test'
import { fieldDiff } from './field-diff.ts'

test('fields that differ are shown with the way to them', () => {
  const before = { spec: { replicas: 2, paused: true, template: { a: 1 } }, kind: 'Deployment' }
  const after = { kind: 'Deployment', spec: { template: { a: 1, b: { c: [] } }, replicas: 3 } }
  expect(fieldDiff(before, after)).toEqual([
    '  spec:',
    '-   replicas: 2',
    '+   replicas: 3',
    '-   paused: true',
    '    template:',
    '+     b:',
    '+       c: []',
  ])
  expect(fieldDiff(before, structuredClone(before))).toEqual([])
})

test('items are compared by their names, wherever they stand', () => {
  const web = { name: 'web', image: 'nginx:1', args: ['a', 'b', 'c'] }
  const changed = { ...web, image: 'nginx:2', args: ['a', 'x', 'z', 'c'] }
  expect(fieldDiff([web, { name: 'old' }], [{ name: 'new' }, changed])).toEqual([
    '  - name: web',
    '-   image: nginx:1',
    '+   image: nginx:2',
    '    args:',
    '-     - b',
    '+     - x',
    '+     - z',
    '- - name: old',
    '+ - name: new',
  ])
})

test('conditions are compared by their types', () => {
  const ready = (status: string) => ({ type: 'Ready', status })
  const other = { type: 'Other', status: 'True' }
  expect(fieldDiff([ready('False'), other], [other, ready('True')])).toEqual([
    '  - type: Ready',
    '-   status: "False"',
    '+   status: "True"',
  ])
})

test('of long texts the lines that differ are shown', () => {
  expect(fieldDiff({ 'a.conf': 'one\ntwo\nthree\n' }, { 'a.conf': 'one\n2\nthree\n' })).toEqual([
    '  a.conf: |',
    '-   two',
    '+   2',
  ])
})

test('what was made, or is gone, is shown whole; names may be any', () => {
  expect(fieldDiff(undefined, { a: { b: 1 } })).toEqual(['+ a:', '+   b: 1'])
  expect(fieldDiff({ a: [{ b: 1 }] }, undefined)).toEqual(['- a:', '-   - b: 1'])
  const odd = (value: number) => JSON.parse(`{"__proto__": {"x": ${value}}, "a: b": {"constructor": ${value}}}`)
  const lines = fieldDiff(odd(1), odd(2))
  expect(lines.filter((line) => line.startsWith('+'))).toEqual(['+   x: 2', '+   constructor: 2'])
  expect(lines.filter((line) => line.startsWith(' '))).toEqual(['  __proto__:', '  "a: b":'])
})
