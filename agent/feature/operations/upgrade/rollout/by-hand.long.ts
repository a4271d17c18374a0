import { expect, test } from 'bun:test'
import { copyFile, rename } from 'node:fs/promises'
import { bindingLabels } from '../../../../../api/object/site.ts'
import { guardGrantsLevel, siteLogLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { ClusterOfThree } from '../../../../../test/lab/cluster-of-three.ts'
import { builtExecutable } from '../../../../../test/lab/lab.ts'
import { releaseExecutable } from '../../../../../test/lab/other-release.ts'
import { until } from '../../../../../test/lab/until.ts'

const previous = await releaseExecutable('0.4.0')

test('a protected cluster that was upgraded by hand can go back until the upgrade is confirmed', async () => {
  await using cleanUp = new AsyncDisposableStack()
  const cluster = await ClusterOfThree.open('by-hand', { executable: previous })
  cleanUp.defer(() => cluster.close())
  const first = cluster.servers[0]!
  const level = async () => JSON.parse(await first.ask('storage-format', 'status', '-o', 'json')).featureLevel
  const isAtRisk = async () =>
    (await first.skein(['health', '-o', 'json', '--data-dir', first.dataDirectory])).stdout.includes(
      'upgrade-unconfirmed',
    )
  const install = async (executable: string) => {
    for (const server of cluster.servers) {
      await copyFile(executable, `${server.executable}.new`)
      await rename(`${server.executable}.new`, server.executable)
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
  await until('health lists the risk', isAtRisk, 60_000)
  expect(await first.ask('upgrade', 'status')).toContain('skein upgrade confirm')
  await install(previous)
  expect(await level()).toBe(siteLogLevel)

  await install(builtExecutable)
  await until('health lists the risk', isAtRisk, 60_000)
  await first.ask('upgrade', 'confirm')
  expect([await level(), await isAtRisk()]).toEqual([guardGrantsLevel, false])
}, 900_000)
