import { expect, test } from 'bun:test'
import { chooseVotersOrPair } from './pair-selection.ts'
import { chooseVoters, type MemberFacts, type VoterRules, voterRules } from './voter-selection.ts'

/** `facts` are those of the members other than the leader `a`. */
type Case = { facts?: Partial<MemberFacts>; leaving?: string; rules?: Partial<VoterRules> }

test.each<[string, string, Case, string | undefined]>([
  ['a/b', 'ab', {}, 'ab/ both servers vote'],
  ['a/b', 'ab', { facts: { presentForMs: 5999 } }, 'ordinary'],
  ['a/b', 'ab', { facts: { silentForMs: 3001 } }, 'ordinary'],
  ['a/b', 'ab', { facts: { isCaughtUp: false } }, 'ordinary'],
  ['a/b', 'ab', { leaving: 'b' }, 'ordinary'],
  ['a/b', 'ab', { leaving: 'a' }, 'ordinary'],
  ['a/b', 'ab', { rules: { wantedVoters: 1 } }, 'ordinary'],
  ['a/bc', 'abc', {}, 'ordinary'],
  ['a/bc', 'abc', { facts: { links: new Map() } }, 'ordinary'],
  ['a/', 'ab', { leaving: 'a' }, 'ordinary'],
  ['ab/c', 'abc', {}, 'ordinary'],
  ['ab/', 'ab', {}, undefined],
  ['ab/', 'abc', { facts: { isCaughtUp: false } }, 'ab/c the members have changed'],
  ['ab/', 'ab', { leaving: 'a' }, 'b/a one server votes alone'],
  ['ab/', 'ab', { rules: { wantedVoters: 1 } }, 'a/b one server votes alone'],
  ['ab/', 'ba', { rules: { wantedVoters: 1 } }, 'a/b one server votes alone'],
  ['ab/c', 'cb', {}, 'b/c one server votes alone'],
])('voters/learners %s, members %s, %j: %s', (current, names, { facts, leaving, rules: changes }, expected) => {
  const [voters = [], learners = []] = current.split('/').map((half) => [...half])
  const configuration = {
    voters,
    learners,
    outgoing: [],
    ...(voters.length === 2 && { pairing: { id: 7, arbiter: 'witness' } }),
  }
  const ready = { joinedForMs: 1e6, silentForMs: 3000, presentForMs: 6000, isCaughtUp: true }
  const links = new Map([...'abc'].map((id) => [id, { isDirect: true }]))
  const members = [...names].map((id) => ({ id, links, ...ready, ...(id !== 'a' && facts) }))
  const rules = { ...voterRules, ...changes }
  const { target } = chooseVotersOrPair('a', configuration, members, rules, {
    arbiter: () => ({ name: 'witness', silentForMs: 0 }),
    isLeaving: (id) => id === leaving,
  })
  if (expected === 'ordinary') expect(target).toEqual(chooseVoters('a', configuration, members, rules).target)
  else expect(target && `${target.voters.join('')}/${target.learners.join('')} ${target.reason}`).toBe(expected)
})
