import { expect, test } from 'bun:test'
import { nextStep, type OnDisk, type Start, type Step } from './opening-steps.ts'

const intact: OnDisk = {
  hasLog: true,
  isNew: false,
  isWhole: true,
  length: 20,
  applied: 20,
  state: 'here',
  isAlone: false,
}
const withoutLog: OnDisk = { ...intact, hasLog: false }
const empty: OnDisk = { ...withoutLog, isNew: true, length: 0, applied: 0, state: 'none', isAlone: true }
const lostState: OnDisk = { ...intact, applied: 0, state: 'lost' }

const member: Start = { isFounder: false, hadLog: false, lackedVoters: false }
const founder: Start = { ...member, isFounder: true }
const readmitted: Start = { ...member, readmittedAt: 20 }
const fetched: Start = { ...readmitted, hasFetched: true }
const withoutVoters: Start = { ...member, lackedVoters: true }

const open: Step = { type: 'open', isOnlyVoter: false }
const readmit: Step = { type: 'readmit' }
const fetch: Step = { type: 'fetch' }
const ask = (attempts: number): Step => ({ type: 'askForVoters', attempts })
const fail = (lost: 'log' | 'state'): Step => ({ type: 'fail', lost })

test.each<[string, OnDisk, Start, Step]>([
  ['a member restarts', intact, member, open],
  ['the founder restarts', intact, { ...founder, hadLog: true }, open],
  ['the log can rebuild a missing state', { ...intact, applied: 0, state: 'none' }, member, open],

  ['the founder starts for the first time', empty, founder, { type: 'open', isOnlyVoter: true }],
  ['the founder has lost its log and its state', empty, { ...founder, hadLog: true }, fail('log')],
  ['the founder has a state without a log', { ...empty, applied: 20, state: 'here' }, founder, fail('log')],
  ['the founder lacks the state that was restored', { ...empty, state: 'lost' }, founder, fail('state')],
  ['the founder has operations without a Raft log', withoutLog, { ...founder, hadLog: true }, readmit],
  ['the readmitted founder has all operations', withoutLog, { ...readmitted, isFounder: true, hadLog: true }, open],

  ['a new node starts', empty, member, readmit],
  ['a new node is readmitted', empty, readmitted, fetch],
  ['a new node is readmitted to an empty log', empty, { ...member, readmittedAt: 0 }, fetch],
  ['a fetch ended before the readmission', withoutLog, { ...fetched, readmittedAt: 21 }, fetch],
  ['a fetch has left holes', { ...withoutLog, isWhole: false }, fetched, fetch],
  ['a fetch is complete', withoutLog, fetched, ask(3)],
  ['the voters were requested after a fetch', withoutLog, { ...fetched, hasAsked: true }, open],

  ['a member has lost its Raft log', withoutLog, member, readmit],
  ['a member has lost its Raft log and its state', { ...lostState, hasLog: false }, member, readmit],
  ['a readmitted member has all operations', withoutLog, readmitted, open],
  ['the state is ahead of the operations', { ...intact, applied: 21 }, member, fetch],
  ['the operations end before the Raft log begins', { ...intact, isWhole: false }, member, fetch],
  ['a member has lost its state', lostState, member, fetch],
  ['the only member has lost its state', { ...lostState, isAlone: true }, member, fail('state')],

  ['the log names no voters', intact, withoutVoters, ask(10)],
  ['the log names no voters, and the state is lost', lostState, withoutVoters, fetch],
  ['the log named no voters before a fetch', intact, { ...withoutVoters, hasFetched: true }, ask(10)],
  ['no peer has reported the voters', intact, { ...withoutVoters, hasAsked: true }, open],
])('%s', (_, found, start, expected) => {
  expect(nextStep(found, start)).toEqual(expected)
})
