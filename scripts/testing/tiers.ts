/** Which files `scripts/test` runs without `--all`, and how long each tier may take. */

import { safetyTests } from '../mutation/areas.ts'
import { type Costs, costOf } from './costs.ts'
import { dependentsOf, type Graph } from './dependencies.ts'
import { privilegesOf } from './privileges.ts'

/** On two cores. The set-up is what precedes the queue: from empty caches by default, and with warm caches for `--all`. */
export const budgets = {
  default: { minutes: 12, setupMinutes: 2 },
  all: { minutes: 36, setupMinutes: 1 },
} as const

/** Types and lint, the simulators that `safetyTests` lacks, and the demo's scene on real containers. */
const essential = [
  'mesh/raft/test/simulator/simulator.test.ts',
  'mesh/branch/test/simulation.test.ts',
  'agent/feature/sites/autonomy/test/simulator/simulator.test.ts',
  'test/checks/tools.test.ts',
  'test/cluster/protected-shop.test.ts',
]

/** Tests and helpers that need a compiler, a download or a package that only `--all` installs. */
const needFullSetup = [
  'agent/cli/commands/completion.test.ts',
  'agent/host/systemd/notify.test.ts',
  'agent/network/services/transit-rules.test.ts',
  'agent/worker/image/proxy/pacing-proxy.test.ts',
  'api/server/deadlines.test.ts',
  'mesh/hypercore-store/test/native-peer/native-peer.ts',
  'mesh/hypercore-store/test/shim.ts',
  'mesh/websocket/websocket.test.ts',
  'scripts/debian/extract.test.ts',
  'scripts/generator/generate.test.ts',
  'scripts/generator/upstream-patch.test.ts',
  'scripts/inputs/check.test.ts',
  'scripts/package/debian.test.ts',
  'test/checks/generated.test.ts',
  'test/checks/patterns.test.ts',
  'test/fixtures/images/make.ts',
  'test/fixtures/registry/registry.ts',
  'test/fixtures/signed-release.ts',
  'test/kubectl/client-go.test.ts',
  'test/kubectl/debian-program.ts',
  'test/kubectl/rotated-ca.test.ts',
  'test/lab/stock-package.ts',
]

export const namedFiles: readonly string[] = [...essential, ...needFullSetup]

/** A file that costs more runs only with `--all`, unless it is essential or tests safety. */
const cheap = { cpuSeconds: 3, wallSeconds: 10 }

export function defaultTier(imports: Graph, costs: Costs): (file: string) => boolean {
  const always = new Set([...essential, ...safetyTests()])
  const needsSetup = dependentsOf(imports, needFullSetup)
  const { needsRoot } = privilegesOf(imports)
  return (file) => {
    const { cpuSeconds, wallSeconds } = costOf([file], costs)
    const isCheap = cpuSeconds <= cheap.cpuSeconds && wallSeconds <= cheap.wallSeconds
    return always.has(file) || (isCheap && !needsRoot(file) && !needsSetup.has(file))
  }
}
