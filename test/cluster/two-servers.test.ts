import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { TwoServers } from '../lab/sites/two-servers.ts'
import { RowWriter } from '../storage/row-writer.ts'

let pair: TwoServers
afterAll(() => pair?.close(), 120_000)

test('a mirror of two servers needs no voter, and they survive the death of their leader with a rendezvous server as their witness', async () => {
  pair = await TwoServers.open('two-servers', ['busybox'])
  const address = await pair.startPublicWitness()
  await pair.start()
  const [voter, learner] = pair.servers
  const writer = new RowWriter('default', 'rows', voter.directory)
  await voter.kubectl(['taint', 'nodes', voter.name, 'elsewhere:NoSchedule'])
  await writer.create(voter)
  await writer.untilMirrored(voter, true)
  await writer.untilWriting(learner)
  await pair.powerOff(voter)
  await writer.untilWriting(learner)
  await pair.powerOn(voter)
  await pair.setWitness(address)
  const [leader, follower] = await pair.paired('witness')
  expect((await follower.ask('witness', 'status')).match(/reachable/g)).toHaveLength(2)
  await pair.write(leader, 'before')
  await pair.powerOff(leader)
  await pair.write(follower, 'after')
  expect(await follower.kubectl(['get', 'configmaps'])).toContain('before')
  expect(writer.repeated).toEqual([])
}, 400_000)
