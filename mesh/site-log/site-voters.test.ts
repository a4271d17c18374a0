import { expect, test } from 'bun:test'
import { type Member, siteVoters } from './site-voters.ts'

const silent = (silentForMs: number) => ({ silentForMs, isReady: false })
const zones = (names: string) => Object.fromEntries([...names].map((zone, at) => ['abcde'[at], { zone }]))

test.each<[string, string, Record<string, Partial<Member>>, string | undefined]>([
  ['a/b', 'ba', {}, undefined],
  ['a/b', 'ab', {}, undefined],
  ['a/b', 'ab', { b: { weight: 1 } }, 'b/a'],
  ['a/b', 'ab', { a: { isLeaving: true } }, 'b/a'],
  ['a/b', 'a', {}, 'a/'],
  ['a/bc', 'abc', {}, 'abc/'],
  ['a/bc', 'abd', { d: silent(0) }, 'a/bd'],
  ['abc/', 'abc', { c: silent(1e6) }, undefined],
  ['abc/d', 'abcd', { c: silent(59_999) }, undefined],
  ['abc/d', 'abcd', { c: silent(60_000) }, 'abd/c'],
  ['ab/', 'ab', { b: silent(1e6) }, undefined],
  ['ab/', 'ab', { b: { isLeaving: true } }, 'a/b'],
  ['abc/d', 'dabc', {}, undefined],
  ['ab/', 'a', {}, 'a/'],
  ['abc/d', 'abcd', zones('xxyz'), 'acd/b'],
  ['abc/d', 'abcd', zones('xxxy'), undefined],
  ['abc/d', 'abcd', zones('xyzz'), undefined],
  ['abc/d', 'abcd', { ...zones('xxyz'), c: { zone: 'y', ...silent(5000) } }, undefined],
  ['abc/de', 'abcde', { ...zones('xyzxz'), c: { zone: 'z', ...silent(60_000) } }, 'abe/cd'],
])('voters/learners %s, members %s, %j: %s', (current, names, changes, expected) => {
  const [voters = [], learners = []] = current.split('/').map((half) => [...half])
  const pairing = voters.length === 2 ? { id: 7, arbiter: 'witness' } : undefined
  const members = [...names].map((id) => ({
    id,
    silentForMs: 0,
    isReady: true,
    isLeaving: false,
    weight: 0,
    ...changes[id],
  }))
  const next = siteVoters(
    { voters, learners, outgoing: [], pairing },
    members,
    pairing && { name: 'witness', silentForMs: 0 },
  )
  expect(next && `${next.voters.join('')}/${next.learners.join('')}`).toBe(expected)
})
