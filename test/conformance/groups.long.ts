// Rotation: ordinary node node-serial volumes
/** scripts/test --long conformance/groups [PATTERN]; SKEIN_GROUP chooses one of them by its name. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { selectGroups } from '../lab/groups.ts'
import { addStorageImages } from '../storage/programs.ts'
import { TestedCluster } from './cluster.ts'
import { excused, excusedPattern, groups } from './groups.ts'
import { build } from './programs.ts'
import type { TestReport } from './report.ts'
import { expectTests } from './run.ts'

const pattern = process.env.SKEIN_PATTERN
const selected = selectGroups(groups)
const reports: TestReport[] = []
const sidecars = ['provisioner', 'attacher', 'resizer', 'snapshotter', 'node-driver-registrar']
const csiPrograms = ['hostpathplugin', 'livenessprobe', ...sidecars.map((name) => `csi-${name}`)]
const hours = 3600_000
let cluster: TestedCluster

beforeAll(async () => {
  await build()
  if (selected.some(({ name }) => name === 'volumes')) await addStorageImages(csiPrograms)
  cluster = await TestedCluster.open('groups', 3)
  for (const [pattern, why] of Object.entries(excused)) console.log(`left out: ${pattern}: ${why}`)
}, 4 * hours)
afterAll(() => cluster?.close(), 600_000)

test.each(selected)(
  "Kubernetes' tests pass: $name",
  async (group) => {
    const skip = group.skip ? `${excusedPattern}|${group.skip}` : excusedPattern
    const report = await cluster.run({ ...group, focus: pattern ?? '.', skip, mayBeEmpty: Boolean(pattern) })
    reports.push(report)
    expect(report.failures).toEqual([])
  },
  12 * hours,
)

test('some test ran', () => expectTests(reports))
