/**
 * The class `mirrored` on whole nodes in virtual machines: scripts/test --long storage/mirrored [PATTERN]. The pattern chooses
 * among Kubernetes' external storage tests. SKEIN_GROUP chooses a group of scenes.
 */
import { afterAll, beforeAll, test } from 'bun:test'
import { selectGroups } from '../lab/groups.ts'
import * as admin from './mirror-admin-scenes.ts'
import { MirrorCluster } from './mirror-cluster.ts'
import { drain, external, killAgent, killPrimary, pgbench, provision, pullCable } from './mirror-scenes.ts'

const hours = 3600_000
const cluster = new MirrorCluster()

beforeAll(() => cluster.open(), hours)
afterAll(() => cluster.close(), 600_000)

const database = { 'PostgreSQL and SQLite run on a new volume': provision }
const conversion = { 'a local-path volume is converted': admin.convert }

/** The first scene of a group creates the volume for the others. */
const groups = {
  failover: {
    ...database,
    'a drain loses nothing': drain,
    'with the cable pulled, only one side acknowledges': pullCable,
    'the pod starts elsewhere when the primary dies': killPrimary,
    'the pod does not notice that the agents are killed': killAgent,
  },
  workloads: {
    ...database,
    'pgbench runs beside a folder': pgbench,
    "Kubernetes' external storage tests pass": () => external(cluster, process.env.SKEIN_PATTERN || undefined),
  },
  commands: {
    ...conversion,
    'a deleted volume is undeleted': admin.undelete,
    'both versions can be read after a mistaken promote --force': admin.forceBoth,
    'a backup is restored into a new volume, which is then purged': admin.restoreAndPurge,
  },
  hosts: {
    ...conversion,
    "a Service does not get a mirror's connections": admin.sharePort,
    'a primary unmounts when its machine shuts down': admin.shutDownPrimary,
    'a mirror follows a changed address through a firewall': admin.changeAddress,
    'a primary with a full disk goes on without its mirror': admin.fillDisk,
    'uninstalling the primary leaves no device behind': admin.uninstallPrimary,
  },
}

const chosen = selectGroups(Object.entries(groups).map(([name, scenes]) => ({ name, scenes })))
// A scene that is in several groups runs once.
for (const [name, scene] of new Map(chosen.flatMap(({ scenes }) => Object.entries(scenes))))
  test(name, async () => console.log(await scene(cluster)), 12 * hours)
