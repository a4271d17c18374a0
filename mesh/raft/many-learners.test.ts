import { expect, test } from 'bun:test'
import { emptyConfiguration } from './configuration.ts'
import { manyLearners } from './membership.ts'
import { Group } from './test/conversation/group.ts'

/** One voter with fed learners, on slow heartbeats. */
function fedLearners(count: number) {
  const learners = Array.from({ length: count }, (_, at) => `${at + 2}`)
  let told: string[] = []
  const group = new Group({}, (_, { send, sendNow }) => {
    for (const message of [...sendNow, ...send])
      if (message.type === 'feed' && message.configuration !== null) told.push(message.to)
  })
  group.hasSlowHeartbeats = true
  group.add('1', { voters: ['1'], outgoing: [], learners: [] })
  for (const id of learners) group.add(id, emptyConfiguration)
  group.elect('1')
  group.run('1', (raft) => raft.proposeConfiguration({ voters: ['1'], learners }))
  group.settle()
  for (const id of learners) group.run(id, (raft) => raft.beginFeed())
  /** Returns the learners that are sent a configuration until after the next pulse. */
  const change = (target?: { voters: string[]; learners: string[] }): string[] => {
    told = []
    if (target) group.run('1', (raft) => raft.proposeConfiguration(target))
    group.settle()
    group.run('1', (raft) => raft.pulse())
    group.settle()
    return [...new Set(told)]
  }
  change()
  change()
  return { group, learners, change }
}

test.each([
  [manyLearners - 1, manyLearners - 1],
  [manyLearners, 0],
])('of %d learners, %d are told of a new one', (count, toldCount) => {
  const { learners, change } = fedLearners(count)
  expect(change({ voters: ['1'], learners: [...learners, 'new'] })).toHaveLength(toldCount)
})

test('many learners are told of a removal, also if it comes with an addition, and of new voters', () => {
  const { group, learners, change } = fedLearners(manyLearners + 2)
  const known = () => group.raft('3').status.configuration
  change({ voters: ['1'], learners: [...learners, 'a'] })
  const others = learners.slice(0, -1)
  change({ voters: ['1'], learners: [...others, 'a', 'b', 'c'] })
  expect(known().learners).toEqual([...others, 'a', 'b', 'c'].sort())
  change({ voters: ['1', '2'], learners: [...others.slice(1), 'a', 'b', 'c', 'd', 'e'] })
  expect(known()).toMatchObject({ voters: ['1', '2'], outgoing: [] })
})

test('a learner that has restarted without a configuration is sent the newest', () => {
  const { group, learners, change } = fedLearners(manyLearners)
  change({ voters: ['1'], learners: [...learners, 'new'] })
  const { last } = group.raft('1').status
  group.add('2', emptyConfiguration, { base: { ...last, configuration: emptyConfiguration } })
  group.run('2', (raft) => raft.beginFeed())
  expect([...change(), ...change()]).toEqual(['2'])
  expect(group.raft('2').status.configuration.learners).toContain('new')
})
