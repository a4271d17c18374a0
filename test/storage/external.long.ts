/**
 * Kubernetes' external storage tests: scripts/test --long storage/external [PATTERN]. SKEIN_CLASS names the StorageClass, by
 * default `copied`.
 */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { TestedCluster } from '../conformance/cluster.ts'
import { build } from '../conformance/programs.ts'
import { emptyTrash, externalTests, replicatedDriver, writeTestDriver } from './external-tests.ts'

const className = process.env.SKEIN_CLASS ?? 'copied'
const hours = 3600_000
let cluster: TestedCluster

beforeAll(async () => {
  await build()
  cluster = await TestedCluster.open('external', 2)
  await cluster.servers[0]!.ask('volumes', 'definitions')
}, 4 * hours)
afterAll(() => cluster?.close(), 600_000)

test(
  `Kubernetes' external storage tests pass for the class ${className}`,
  async () => {
    const server = cluster.servers[0]!
    const flags = await writeTestDriver(join(server.directory, 'driver.json'), replicatedDriver(className))
    const done = new AbortController()
    const emptying = emptyTrash(server, done.signal)
    const { passed, failures } = await cluster
      .run(externalTests(className, process.env.SKEIN_PATTERN), flags)
      .finally(() => done.abort())
    await emptying
    expect(failures).toEqual([])
    expect(passed).toBeGreaterThan(0)
  },
  12 * hours,
)
