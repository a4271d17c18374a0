import { expect, test } from 'bun:test'
import { typeOfSchema } from '../../../../../../api/patch/field-type.ts'
import { schemaFor } from '../../../../../../api/schema/schema.ts'
import { appliedAnnotation } from '../../diff/shown-object.ts'
import { revertedObject } from './content.ts'
import { reverted } from './merge.ts'

const pod = typeOfSchema(schemaFor('', 'v1', 'Pod')!)
/** Containers as `name:image`. */
const of = (text: string) => ({
  spec: { containers: text.split(' ').map((one) => ({ name: one[0], image: one.slice(2) })) },
})
const labels = (labels?: object) => ({ metadata: { name: 'a', ...(labels && { labels }) } })
const held = (...finalizers: string[]) => ({ metadata: { finalizers } })
const args = (...args: string[]) => ({ spec: { containers: [{ name: 'a', args }] } })

test.each([
  ['a field of an item, wherever that is now', of('a:1 b:1'), of('a:2 b:1'), of('c:1 b:3 a:2'), of('c:1 b:3 a:1')],
  ['an item that was removed, behind its neighbour', of('a b c'), of('a c'), of('d a c'), of('d a b c')],
  ['an item that was added', of('a'), of('a b'), of('a b c'), of('a c')],
  ['an order', of('a b'), of('b a'), of('b:2 a c'), of('a b:2 c')],
  ['the first key of a map', labels(), labels({ a: '1' }), labels({ a: '1', b: '1' }), labels({ b: '1' })],
  ['a map that was removed', labels({ a: '1' }), labels(), labels({ b: '1' }), labels({ a: '1', b: '1' })],
  ['members of a set', held('a'), held('b'), held('b', 'c'), held('a', 'c')],
])('%s is taken back, and what came later stays', (_, before, after, now, value) => {
  expect(reverted({ before, after, now }, pod)).toEqual({ value, conflicts: [] })
})

test.each([
  ['spec.containers[name=a].image', of('a:1'), of('a:2'), of('a:3')],
  ['spec.containers[name=b]', of('a'), of('a b:1'), of('a b:2')],
  ['spec.containers[name=b]', of('a b:1'), of('a b:2'), of('a')],
  ['spec.containers[name=a].args', args('x'), args('x', 'y'), args('x', 'y', 'z')],
  ['spec.containers', of('a:1 a:2'), of('a:1'), of('a:1 b')],
])('%s was changed again: a conflict', (path, before, after, now) => {
  expect(reverted({ before, after, now }, pod)).toMatchObject({ value: now, conflicts: [{ path }] })
})

test('what kubectl applied last is taken back with the object', () => {
  const applied = (data: object) => {
    const annotations = { [appliedAnnotation]: `${JSON.stringify({ data })}\n` }
    return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { annotations }, data }
  }
  const versions = { before: applied({ a: '1' }), after: applied({ a: '2' }), now: applied({ a: '2', b: '1' }) }
  expect(revertedObject(versions, undefined)).toEqual({ object: applied({ a: '1', b: '1' }), conflicts: [] })
})
