import { expect, test } from 'bun:test'
import { entryNodes } from './entry-nodes.ts'

/** Each word is a node's name and its key, as one character each. */
const nodes = (text: string) => text.split(' ').map(([name = '', key = '']) => ({ name, key, udp: [], webSocket: [] }))
const lockout = { avoided: ['s'], distrustsCache: true }

test.each([
  ['the stolen node', 's0 a1 b2', undefined, 'a1 b2'],
  ['a removed node', 'a1', undefined, 'a1'],
  ['the stolen key under another name', 'a0 b2', undefined, 'b2'],
  ['keys that only the cache has', 'a8 x9', undefined, 'a1 b2'],
  ['a forged key of the named node', 'a8 b2', 'a', 'a1'],
])('a lockout does not dial %s', (_, cached, preferred, expected) => {
  expect(entryNodes(nodes('s0 a1 b2'), nodes(cached), { ...lockout, preferred })).toEqual(nodes(expected))
})

test('a node that only the cache has must be named', () => {
  expect(() => entryNodes(nodes('s0'), nodes('s0 a1'), lockout)).toThrow('--node')
  expect(entryNodes(nodes('s0'), nodes('s0 a1'), { ...lockout, preferred: 'a' })).toEqual(nodes('a1'))
})

test('a former member, which a recovered node no longer lists, is dialled only by its name', () => {
  expect(entryNodes(nodes('a1 b2'), nodes('a1'), {})).toEqual(nodes('a1'))
  expect(entryNodes(nodes('a1 b2'), nodes('a1'), { preferred: 'b' })).toEqual(nodes('b2'))
})
