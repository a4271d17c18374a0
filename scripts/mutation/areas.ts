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
}

const sources = (folder: string, names: string): string[] => names.split(' ').map((name) => `${folder}/${name}.ts`)
const testOf = (file: string): string => file.replace(/\.ts$/, '.test.ts')
const tests = (folder: string, names: string): string[] => sources(folder, names).map(testOf)

const fencing = 'agent/feature/sites/fencing'
const volumes = 'agent/feature/data/volumes'

export const areas: Record<string, Group[]> = {
  fencing: [
    {
      files: [
        ...sources(`${fencing}/protocol`, 'confirmation fencer lease records'),
        'agent/control/object/fencing.ts',
      ],
      tests: tests(`${fencing}/protocol`, 'records confirmation'),
      slowTests: tests(fencing, 'start test/simulation'),
    },
    { files: sources(fencing, 'cleanup gate guarded-pods own-server'), slowTests: tests(fencing, 'start') },
  ],
  pairs: [
    {
      files: [
        ...sources('mesh/pair', 'arbiter fork pair-voters'),
        ...sources('mesh/consensus', 'pair-controller pair-selection'),
      ],
      slowTests: tests('mesh', 'site-log/site-log consensus/pair'),
    },
    {
      files: sources('mesh/pair', 'witness-client witness-file witness-protocol witness-server witnesses'),
      tests: tests('mesh/pair', 'witness'),
    },
  ],
  'site-log': [
    {
      files: sources(
        'mesh/site-log',
        'first-state history log-file records replica site-log site-voters vote-controller',
      ),
      slowTests: tests('mesh/site-log', 'vote-controller site-log test/simulation'),
    },
    { files: sources('agent/feature/sites/site-log', 'arbiters peer-rpc registration') },
  ],
  volumes: [
    {
      files: sources(
        `${volumes}/decision`,
        'choice failover handover inventory lineage move needs possible-holders primary-change promote',
      ),
      tests: tests(volumes, 'decision/decision'),
      slowTests: tests(volumes, 'control/failover test/simulator/simulator'),
    },
  ],
  permissions: [
    {
      files: [
        ...sources('agent/framework', 'admin-api/api-route admin-api/dispatch admin-call/policy'),
        'api/server/request/delegate.ts',
      ],
      slowTests: tests('agent/framework', 'admin-api/permissions'),
    },
    {
      files: sources('api', 'auth/policy-rule auth/rbac admission/permissions/rbac-escalation'),
      slowTests: tests('api', 'auth/reviews admission/permissions/rbac-escalation server/permissions'),
    },
  ],
}

/** The tests for one file of a group, in the order in which they run. */
export function testsFor(file: string, { tests = [], slowTests = [] }: Group, isFast = false): string[] {
  const own = testOf(file)
  const hasOwn = !slowTests.includes(own) && existsSync(join(import.meta.dir, '../..', own))
  return [...new Set([...(hasOwn ? [own] : []), ...tests, ...(isFast ? [] : slowTests)])]
}

/** Every test file that `scripts/mutate` may run. None needs root, and all belong to the quick tier. */
export function safetyTests(): string[] {
  const groups = Object.values(areas).flat()
  return [...new Set(groups.flatMap((group) => group.files.flatMap((file) => testsFor(file, group))))]
}
