/** The files that make safety decisions, and the tests that must notice bugs in them. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'

/** Paths are relative to the repository root. */
export interface Group {
  files: string[]
  /** Run after the test that has the file's name, cheapest first. */
  tests?: string[]
  /** Simulators and tests with whole servers. Only the survivors of all other tests reach them. */
  slowTests?: string[]
  /** The test that has the file's name cannot be used. */
  ownTestNeedsRoot?: boolean
}

const sources = (folder: string, names: string): string[] => names.split(' ').map((name) => `${folder}/${name}.ts`)
const testOf = (file: string): string => file.replace(/\.ts$/, '.test.ts')
const tests = (folder: string, names: string): string[] => sources(folder, names).map(testOf)

const fencing = 'agent/feature/sites/fencing'
const volumes = 'agent/feature/data/volumes'
const slowOfFencing = tests('agent/feature/sites', 'fencing/start autonomy/test/chain/chain')
const slowOfVolumes = tests(volumes, 'control/failover test/simulator/simulator')
const slowOfSiteLog = tests('mesh/site-log', 'vote-controller site-log test/simulation')
const slowOfRbac = tests('api', 'auth/reviews admission/permissions/rbac-escalation server/permissions')
const slowOfAdmin = tests('agent/framework', 'admin-api/permissions')

export const areas: Record<string, Group[]> = {
  fencing: [
    {
      files: sources(`${fencing}/protocol`, 'arp confirmation fencer grants lease mode records'),
      tests: tests(`${fencing}/protocol`, 'mode fencer records confirmation'),
      slowTests: slowOfFencing,
    },
    { files: ['agent/control/object/fencing.ts'], tests: tests(fencing, 'protocol/records'), slowTests: slowOfFencing },
    { files: sources(fencing, 'cleanup gate guarded-pods own-server'), slowTests: tests(fencing, 'start') },
    { files: sources(fencing, 'guard/tick'), tests: tests(fencing, 'guard/loop') },
    { files: sources(fencing, 'guard/guard'), tests: tests(fencing, 'guard/loop'), ownTestNeedsRoot: true },
  ],
  pairs: [
    { files: sources('mesh/pair', 'arbiter fork pair-voters'), tests: tests('mesh/pair', 'pair-voters') },
    { files: sources('mesh/pair', 'claimant'), tests: tests('mesh', 'consensus/pair-controller site-log/vote-rules') },
    { files: sources('mesh/consensus', 'pair-controller pair-selection'), slowTests: tests('mesh/consensus', 'pair') },
    {
      files: sources('mesh/pair', 'witness-client witness-file witness-protocol witness-server witnesses'),
      slowTests: tests('mesh/pair', 'witness'),
    },
  ],
  'site-log': [
    { files: sources('mesh/site-log', 'first-state history'), tests: tests('mesh/site-log', 'history') },
    { files: sources('mesh/site-log', 'log-file records replica site-voters'), slowTests: slowOfSiteLog },
    {
      files: sources('mesh/site-log', 'site-log'),
      tests: tests('mesh/site-log', 'lifecycle'),
      slowTests: slowOfSiteLog,
    },
    {
      files: sources('mesh/site-log', 'vote-controller'),
      tests: tests('mesh/site-log', 'vote-rules'),
      slowTests: slowOfSiteLog,
    },
    { files: sources('agent/feature/sites/site-log', 'arbiters peer-rpc registration') },
  ],
  volumes: [
    {
      files: sources(`${volumes}/decision`, 'choice failover inventory lineage loss needs possible-holders promote'),
      tests: tests(`${volumes}/decision`, 'decision failover'),
      slowTests: slowOfVolumes,
    },
    {
      files: sources(`${volumes}/decision`, 'handover move primary-change'),
      tests: tests(`${volumes}/decision`, 'move decision'),
      slowTests: slowOfVolumes,
    },
  ],
  mirror: [
    {
      files: [
        ...sources('mesh/mirror', 'primary standby replica intent-log resync check'),
        ...sources('mesh/mirror', 'batched blocks connection geometry header region-set'),
      ],
      tests: tests('mesh/mirror', 'mirror resync check planned test/simulation'),
    },
    {
      files: sources('mesh/mirror/snapshots', 'snapshots slots catalog changes'),
      tests: tests('mesh/mirror/snapshots', 'snapshots'),
    },
  ],
  permissions: [
    {
      files: sources('agent/framework', 'admin-api/api-route admin-api/dispatch admin-call/builder admin-call/policy'),
      tests: tests('agent/framework', 'admin-api/api-route'),
      slowTests: slowOfAdmin,
    },
    { files: sources('api/server', 'delegated'), slowTests: slowOfAdmin },
    { files: sources('api/auth', 'policy-rule rbac'), slowTests: slowOfRbac },
    {
      files: sources('api/admission/permissions', 'rbac-escalation'),
      tests: tests('api/admission/permissions', 'escalation-rules'),
      slowTests: slowOfRbac,
    },
  ],
}

/** The tests for one file of a group, in the order in which they run. */
export function testsFor(
  file: string,
  { tests = [], slowTests = [], ownTestNeedsRoot }: Group,
  isFast = false,
): string[] {
  const own = testOf(file)
  const hasOwn = !ownTestNeedsRoot && !slowTests.includes(own) && existsSync(join(import.meta.dir, '../..', own))
  return [...new Set([...(hasOwn ? [own] : []), ...tests, ...(isFast ? [] : slowTests)])]
}

/** Every test file that `scripts/mutate` may run. None needs root, and all belong to the default tier. */
export function safetyTests(): string[] {
  const groups = Object.values(areas).flat()
  return [...new Set(groups.flatMap((group) => group.files.flatMap((file) => testsFor(file, group))))]
}
