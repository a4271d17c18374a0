/** Kubernetes' external storage tests with ReadWriteMany PVCs on real hosts: scripts/test --long storage/sharing/external [PATTERN] */
import '../../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { protectedClassName } from '../../../api/object/volume-kind.ts'
import { build } from '../../conformance/programs.ts'
import { describeIf } from '../../lab/conditional.ts'
import { commonCapabilities, externalTests, replicatedDriver, writeTestDriver } from '../external-tests.ts'
import { TestedHosts } from '../tested-hosts.ts'

setDefaultTimeout(4 * 3600_000)
let hosts: TestedHosts

describeIf(process.arch === 'x64', 'real hosts need x86-64')('shared volumes on mirrors', () => {
  beforeAll(async () => {
    await build()
    hosts = await TestedHosts.open('external')
    await hosts.servers[0]!.ask('volumes', 'definitions')
  })
  afterAll(() => hosts?.close())

  test("pass Kubernetes' external storage tests", async () => {
    const flags = await writeTestDriver(join(hosts.servers[0]!.directory, 'driver.json'), {
      ...replicatedDriver(protectedClassName),
      minimumSize: '64Mi',
      accessModes: ['ReadWriteMany'],
      capabilities: [...commonCapabilities, 'RWX', 'capReadOnlyMany', 'snapshotDataSource', 'pvcDataSource'],
    })
    const { failures } = await hosts.run(externalTests('shared', process.env.SKEIN_PATTERN), flags)
    expect(failures).toEqual([])
    expect(hosts.servers.map(({ reboots }) => reboots)).toEqual([0, 0])
  })
})
