/**
 * The class `mirrored` on whole nodes in virtual machines: scripts/test --long storage/mirrored [PATTERN]. The pattern chooses
 * among Kubernetes' external storage tests.
 */
import { afterAll, beforeAll, test } from 'bun:test'
import { MirrorCluster } from './mirror-cluster.ts'
import { drain, external, killAgent, killPrimary, pgbench, provision, pullCable } from './mirror-scenes.ts'

const hours = 3600_000
const cluster = new MirrorCluster()

beforeAll(() => cluster.open(), hours)
afterAll(() => cluster.close(), 600_000)

const scenes: Record<string, (cluster: MirrorCluster) => Promise<string>> = {
  'PostgreSQL and SQLite run on a new volume': provision,
  'a drain loses nothing': drain,
  'with the cable pulled, only one side acknowledges': pullCable,
  'the pod starts elsewhere when the primary dies': killPrimary,
  'the pod does not notice that the agents are killed': killAgent,
  'pgbench runs beside a folder': pgbench,
  "Kubernetes' external storage tests pass": () => external(cluster, process.env.SKEIN_PATTERN || undefined),
}

for (const [name, scene] of Object.entries(scenes))
  test(name, async () => console.log(await scene(cluster)), 12 * hours)
