// Rotation: skein-protected copied
/**
 * Kubernetes' external storage tests: scripts/test --long storage/external [PATTERN]. They use the default StorageClass, or the
 * one that SKEIN_GROUP names.
 */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { canGrowOnline } from '../../agent/feature/data/volumes/image/ext4/filesystem.ts'
import { protectedClassName } from '../../api/object/volume-kind.ts'
import { TestedCluster } from '../conformance/cluster.ts'
import { build } from '../conformance/programs.ts'
import { externalTests, replicatedDriver, writeTestDriver } from './external-tests.ts'

const className = process.env.SKEIN_GROUP ?? protectedClassName
const hours = 3600_000
let cluster: TestedCluster

beforeAll(async () => {
  await build()
  cluster = await TestedCluster.open('external', 3)
  await cluster.servers[0]!.ask('volumes', 'definitions')
}, 4 * hours)
afterAll(() => cluster?.close(), 600_000)

test(
  `Kubernetes' external storage tests pass for the class ${className}`,
  async () => {
    const driver = replicatedDriver(className)
    // The servers have this process's capabilities. The real hosts of sharing/external can always grow a mounted volume.
    const capabilities = driver.capabilities.filter((name) => name !== 'onlineExpansion' || canGrowOnline())
    const flags = await writeTestDriver(join(cluster.servers[0]!.directory, 'driver.json'), { ...driver, capabilities })
    const { passed, failures } = await cluster.run(externalTests(className, process.env.SKEIN_PATTERN), flags)
    expect(failures).toEqual([])
    expect(passed).toBeGreaterThan(0)
  },
  12 * hours,
)
