/** How long each long test may take in `scripts/test --rotation`, and how those that take hours are scaled down or split. */

export interface Budget {
  /** The expected time on two cores. The rotation kills a test after twice this time. */
  minutes: number
  environment?: Record<string, string>
  /** Tells the runs of one file apart. */
  variant?: string
}

/** For every file that is not listed. */
export const defaultMinutes = 10

const scaled = (minutes: number, environment: Record<string, string>): Budget[] => [{ minutes, environment }]
const byGroup = (minutes: number, ...groups: string[]): Budget[] =>
  groups.map((group) => ({ minutes, variant: group, environment: { SKEIN_GROUP: group } }))

/** By the file's path without `.long.ts`. A number is the minutes of a single run with the file's defaults. */
export const budgets: Record<string, number | Budget[]> = {
  'agent/control/test/chaos': scaled(20, { SKEIN_SEEDS: '100' }),
  'agent/feature/sites/autonomy/test/chain/chain': scaled(20, { SEEDS: '1000' }),
  'agent/feature/sites/autonomy/test/chain/mutations': 10,
  'agent/feature/sites/autonomy/test/simulator/mutations': 20,
  'agent/feature/sites/autonomy/test/simulator/simulator': scaled(20, { SEEDS: '1000' }),
  'agent/feature/sites/fencing/test/pulled-cable': 15,
  'agent/feature/data/disk-health/failing-disks': 20,
  'test/fault/greedy-site-log': 30,
  'agent/feature/operations/upgrade/catch-up': 20,
  'agent/feature/operations/upgrade/rollout/node-power-cuts': scaled(20, { SKEIN_CUT_MINUTES: '15' }),
  'agent/feature/operations/upgrade/rollout/skipped-release': 20,
  'agent/feature/operations/upgrade/rollout/ten-nodes': 20,
  'agent/feature/data/volumes/copy/power-cuts': scaled(20, { SKEIN_POWER_CUTS: '20' }),
  'agent/feature/data/volumes/test/simulator/simulator': 20,
  'mesh/branch/test/simulation': 20,
  'mesh/link/test/fuzz': scaled(10, { SEEDS: '500' }),
  'mesh/site-log/test/simulation': 20,
  'mesh/hypercore-store/test/fuzz': scaled(10, { SEEDS: '50' }),
  'mesh/hypercore-store/test/power-cut': 20,
  'mesh/raft/test/simulator/simulator': 20,
  'test/clients/clients': 30,
  'test/cluster/churn': scaled(20, { SKEIN_CHURN_PODS: '500' }),
  'test/cluster/hardware': 45,
  'test/cluster/protect-command': 15,
  'test/cluster/laptop': 20,
  'test/cluster/links-churn': 35,
  'test/cluster/node-hour': scaled(35, { MINUTES: '30' }),
  'test/cluster/paths/pairs': 20,
  'test/cluster/platforms': scaled(20, { PLATFORMS: '300' }),
  'test/cluster/quiet-neighbours': 20,
  'test/cluster/quiet-sites': 25,
  'test/cluster/extreme-objects/extreme-objects': 15,
  'test/cluster/small-board': scaled(20, { MINUTES: '15' }),
  'test/cluster/storage-format': 40,
  'test/storage/sharing/sharing': 35,
  'test/cluster/ten-servers': scaled(25, { MINUTES: '15' }),
  'test/cluster/upgrade-alerts': 20,
  'test/cluster/upgrade-custom': 20,
  'test/cluster/zones': 20,
  'test/conformance/conformance': byGroup(25, 'parallel', 'serial'),
  'test/conformance/devices': 45,
  'test/conformance/groups': byGroup(45, 'ordinary', 'node', 'node-serial', 'volumes'),
  'test/conformance/kubectl-scripts': 45,
  // One seed for each topology.
  'test/drill/drill': [
    ...['41', '82', '19', '58', '1037', '1375', '1167', '1183', '100057'].map((seed) => ({
      minutes: 45,
      variant: seed,
      environment: { SKEIN_SEED: seed },
    })),
    { minutes: 45, variant: 'real-situations', environment: { SKEIN_SEED: '1', SKEIN_SITUATIONS: 'real-shop' } },
  ],
  'test/drill/single-faults': 45,
  'test/executable/arm64': 20,
  'test/fault/damaged-files': 30,
  'test/fault/failing-features': 45,
  'test/fault/greedy-tenant': 15,
  'test/fault/consensus': 30,
  'test/fault/control-chaos': scaled(20, { SKEIN_SEEDS: '15' }),
  'test/fault/idle-disk': 15,
  // With fewer days, the case with operators has too few blocks to extrapolate from.
  'test/fault/ten-years': scaled(30, { DAYS: '40', TOGETHER: '50' }),
  'test/ingress/gateway-conformance': 45,
  'test/ingress/traefik': 20,
  'test/install/debian-13': 45,
  'test/install/lock-tpm': 45,
  'test/install/network-managers': byGroup(15, 'network-manager', 'networkd'),
  'test/install/tests-on-real-host': byGroup(45, 'bookworm', 'trixie'),
  'test/install/upgrade': 15,
  'test/monitoring/scaling': 45,
  'test/operators/cert-manager': 20,
  'test/operators/cloudnative-pg': 45,
  'test/operators/flux': 20,
  'test/operators/import': 20,
  'test/operators/import-charts': 20,
  'test/operators/prometheus': 20,
  'test/operators/sites': 15,
  'test/operators/velero': 20,
  // Whichever runs first builds Kubernetes' programs.
  'test/stock/joined': 20,
  'test/stock/stock': 20,
  'test/storage/ceph/ceph': 15,
  'test/storage/copied': 45,
  'test/storage/external': 45,
  // Six of Kubernetes' tests, because each call of this driver takes seconds on a real host.
  'test/storage/iscsi/iscsi': scaled(20, {
    SKEIN_PATTERN: [
      'should store data',
      'exec of files',
      'block volmode.*different volume mode.*different node',
      'Always.*, pod created with an initial fsgroup, new pod',
      'support existing directory',
    ].join('|'),
  }),
  'test/storage/kubernetes': 45,
  'test/storage/mirror-engine': [
    ...byGroup(10, 'cases'),
    { minutes: 10, variant: 'cuts', environment: { SKEIN_GROUP: 'cuts', SKEIN_CUTS: '20' } },
  ],
  'test/storage/mirrored': [...byGroup(15, 'failover', 'commands', 'hardware', 'hosts'), ...byGroup(45, 'workloads')],
  'test/storage/mode-changes': 12,
  'test/storage/mixed-shop': 30,
  'test/storage/nfs': 45,
  'test/storage/protection/situations': byGroup(45, 'copied', 'copied-hosts', 'mirrored'),
  'test/storage/planned-stop': [{ minutes: 15 }, ...byGroup(20, 'two-servers')],
  'test/storage/servers': 20,
  'test/storage/sharing/external': 45,
  'test/storage/volume-sources': 20,
}

/** Long tests that a checkout alone cannot run, with the reason. Each report names them. */
export const leftOut: Record<string, string> = {
  'test/custom-resources/answers': 'its recordings, in $SKEIN_CUSTOM_RESOURCES, are not part of the repository',
}
