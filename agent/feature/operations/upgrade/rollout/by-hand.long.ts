import { expect, test } from 'bun:test'
import { bindingLabels } from '../../../../../api/object/site.ts'
import { knownFeatureLevel, previousFeatureLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { ClusterOfThree } from '../../../../../test/lab/cluster-of-three.ts'
import { featureLevelOf } from '../../../../../test/lab/feature-level.ts'
import { builtExecutable } from '../../../../../test/lab/lab.ts'
import { releaseExecutable } from '../../../../../test/lab/other-release.ts'
import { until, untilEqual } from '../../../../../test/lab/until.ts'

const previous = await releaseExecutable()

test('a protected cluster that was upgraded by hand can go back until the upgrade is confirmed', async () => {
  await using cleanUp = new AsyncDisposableStack()
  const cluster = await ClusterOfThree.open('by-hand', { executable: previous })
  cleanUp.defer(() => cluster.close())
  const first = cluster.servers[0]!
  const install = async (executable: string, servers = cluster.servers) => {
    for (const server of servers) {
      await server.install(executable)
      await server.end('SIGTERM')
      await server.start()
      await server.ready()
    }
  }
  await first.kubectl(['label', 'nodes', '--all', '--overwrite', 'skein.local/site=shop'])
  await first.kubectl(['create', 'namespace', 'shop'])
  await first.kubectl([
    'label',
    'namespace',
    'shop',
    ...Object.entries(bindingLabels('shop')).map((one) => one.join('=')),
  ])
  await until('the site has a leader', async () => Boolean((await first.status())?.siteLog?.leader), 180_000)

  await install(builtExecutable)
  await until('the status asks for a confirmation', async () =>
    (await first.ask('upgrade', 'status')).includes('skein upgrade confirm'),
  )
  await install(previous)
  expect(await featureLevelOf(first)).toBe(previousFeatureLevel)

  // In the manual's order, the leader is the last node of the previous release.
  await until('a leader is known', async () => Boolean((await first.status())?.quorum?.leader))
  const leaderName = (await first.status())!.quorum!.leader
  const leader = cluster.servers.find(({ name }) => name === leaderName)!
  const followers = cluster.servers.filter((server) => server !== leader)
  await install(builtExecutable, followers)
  await expect(followers[0]!.ask('upgrade', 'confirm')).rejects.toThrow(`finish the upgrade on ${leader.name}`)
  expect(await featureLevelOf(leader)).toBe(previousFeatureLevel)

  await install(builtExecutable, [leader])
  await until('the confirmation is accepted', () => first.ask('upgrade', 'confirm').then(Boolean, () => false))
  for (const server of cluster.servers)
    await untilEqual(`the level on ${server.name}`, () => featureLevelOf(server), knownFeatureLevel)
  expect(await first.ask('upgrade', 'status')).not.toContain('skein upgrade confirm')
}, 900_000)
