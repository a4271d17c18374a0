import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { TwoServers } from '../lab/sites/two-servers.ts'

let pair: TwoServers
afterAll(() => pair?.close(), 120_000)

test('two servers behind NAT survive the death of their leader, with a rendezvous server as their witness', async () => {
  pair = await TwoServers.open('two-servers')
  const address = await pair.startPublicWitness()
  await pair.start()
  await pair.setWitness(address)
  const [leader, follower] = await pair.paired('witness')
  expect((await follower.ask('witness', 'status')).match(/reachable/g)).toHaveLength(2)
  await pair.write(leader, 'before')
  await pair.powerOff(leader)
  await pair.write(follower, 'after')
  expect(await follower.kubectl(['get', 'configmaps'])).toContain('before')
}, 400_000)
