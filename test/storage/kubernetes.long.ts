import { afterAll, beforeAll, expect, test } from 'bun:test'
import { TestedCluster } from '../conformance/cluster.ts'
import { excusedPattern } from '../conformance/groups.ts'
import { run } from '../lab/command.ts'
import { installSnapshots, storageLabels, storageTests } from './kubernetes-tests.ts'
import { addStorageImages } from './programs.ts'

const hours = 3600_000
let cluster: TestedCluster

beforeAll(async () => {
  await addStorageImages()
  cluster = await TestedCluster.open('storage', 1)
  await installSnapshots(cluster.servers[0]!)
}, 4 * hours)
afterAll(async () => {
  await cluster?.close()
  // A hostPath of the tests' manifests.
  await run(['rmdir', '/var/lib/csi-hostpath-data'])
}, 600_000)

test(
  "Kubernetes' own tests of storage drivers and of certificates as volumes pass",
  async () => {
    const focus = process.env.SKEIN_PATTERN ?? process.env.SKEIN_CONFORMANCE ?? storageTests
    const { failures } = await cluster.run({
      name: 'storage',
      focus,
      skip: excusedPattern,
      labels: storageLabels,
      processes: 6,
    })
    expect(failures).toEqual([])
  },
  12 * hours,
)
