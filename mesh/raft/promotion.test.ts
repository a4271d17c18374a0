import { expect, test } from 'bun:test'
import { emptyConfiguration } from './configuration.ts'
import { bytesOf, groupOf } from './test/conversation/group.ts'

const voters = ['1', '2', '3']

/** Node 3 is promoted, and a peer feeds it past the configuration entries before it hears from the leader. */
function promotedWhileFed() {
  const group = groupOf(1)
  for (const id of ['2', '3']) group.add(id, emptyConfiguration)
  group.elect('1')
  group.run('1', (raft) => raft.proposeConfiguration({ voters: ['1'], learners: ['2', '3'] }))
  group.settle()
  expect(group.run('3', (raft) => raft.beginFeed())).toBe(true)
  group.settle()
  group.run('1', (raft) => raft.proposeConfiguration({ voters, learners: [] }))
  group.settle(({ to }) => to === '3')
  const { last } = group.raft('1').status
  group.run('3', (raft) => raft.fed(last))
  return { group, last }
}

test('a voter that was fed past its promotion learns of it without a write, and remembers it after a restart', () => {
  const { group, last } = promotedWhileFed()
  for (let ticks = 0; ticks < 3; ticks++) {
    group.run('1', (raft) => raft.tick())
    group.settle()
  }
  group.restart('3')
  expect(group.raft('3').status.configuration.voters).toEqual(voters)
  expect(group.raft('1').status.last.index).toBe(last.index + 1)
})

test('it takes over when the leader dies and no other voter has the newest entry', () => {
  const { group } = promotedWhileFed()
  group.run('1', (raft) => raft.tick())
  group.settle()
  group.run('1', (raft) => raft.propose(bytesOf('x')))
  group.settle(({ to }) => to === '2')
  group.members.delete('1')
  for (let ticks = 0; ticks < 50; ticks++) {
    for (const id of ['2', '3']) group.run(id, (raft) => raft.tick())
    group.settle()
  }
  expect(group.raft('3').status.role).toBe('leader')
  expect(group.member('2').state).toEqual(['x'])
})

test('a later leader tells a voter that restarted without a configuration', () => {
  const { group, last } = promotedWhileFed()
  group.add('3', emptyConfiguration, { base: { ...last, configuration: emptyConfiguration } })
  group.elect('2')
  expect(group.raft('3').status.configuration.voters).toEqual(voters)
})

test('a voter that only lags behind its promotion causes no extra entry', () => {
  const group = groupOf(1, { maxAppendBytes: 1 })
  for (const id of ['2', '3']) group.add(id, emptyConfiguration)
  group.elect('1')
  group.run('1', (raft) => raft.proposeConfiguration({ voters: ['1'], learners: ['2', '3'] }))
  group.settle(({ to }) => to === '3')
  group.run('1', (raft) => raft.proposeConfiguration({ voters, learners: [] }))
  group.settle(({ to }) => to === '3')
  const { last } = group.raft('1').status
  group.run('1', (raft) => raft.tick())
  group.settle()
  expect(group.raft('3').status).toMatchObject({ last, configuration: { voters } })
})

test.each(['append', 'append-accepted'])('an idle leader checks the voter again after a lost %s', (lostType) => {
  const { group, last } = promotedWhileFed()
  group.run('1', (raft) => raft.tick())
  group.settle(({ type }) => type === 'fed')
  // The node's report is older than the operations that it was fed.
  const report = { type: 'fed', from: '3', to: '1', term: 1, isFed: true, match: 2, configurationIndex: 2 } as const
  group.run('1', (raft) => raft.step(report))
  group.settle(({ type }) => type === lostType)
  group.run('1', (raft) => raft.tick())
  group.settle()
  expect(group.raft('3').status).toMatchObject({ last: { index: last.index + 1 }, configuration: { voters } })
})

test('the first append to a recalled voter carries the configuration, in case the leader dies right after it', () => {
  const { group } = promotedWhileFed()
  group.run('1', (raft) => raft.propose(bytesOf('x')))
  group.run('1', (raft) => raft.tick())
  group.settle(({ to, type }) => to === '2' || type === 'append-accepted')
  expect(group.raft('3').status.configuration.voters).toEqual(voters)
})

test.each(['2', '3'])('a leadership transfer to node %s succeeds while node 3 is unaware of its vote', (target) => {
  const { group } = promotedWhileFed()
  group.run('1', (raft) => raft.tick())
  group.deliver()
  group.run('1', (raft) => raft.transferLeadership(target))
  group.settle()
  expect(group.raft(target).status.role).toBe('leader')
  expect(group.raft('3').status.configuration.voters).toEqual(voters)
})
