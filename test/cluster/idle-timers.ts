/** The timers that may run in an idle node. */

export const windowMs = 31_000

/** The runs a minute of each file that creates timers, grouped by the reason why no event can replace them. */
const allowed: Record<string, Record<string, number>> = {
  'failover and liveness count time in ticks': {
    'mesh/consensus/consensus.ts': 72,
    'mesh/consensus/tree.ts': 4,
    'mesh/identity/absence.ts': 20,
    'mesh/node/exposure-watch.ts': 4,
    'agent/worker/node/registration.ts': 18,
    'agent/feature/sites/edge/node/membership.ts': 6,
    'agent/feature/sites/edge/peer/liveness-reports.ts': 4,
    'agent/feature/operations/rejoin/returning-node.ts': 6,
  },
  "they restore the host's settings within seconds; a run makes a few system calls": {
    'agent/network/services/service-rules.ts': 60,
    'agent/network/inter-node/peer-network.ts': 60,
    'agent/network/probe/path-probes.ts': 20,
    'agent/network/host-firewall/host-firewall.ts': 12,
    'agent/network/ownership/node-ownership.ts': 2,
    'agent/network/services/health-checks.ts': 2,
    'agent/network/network.ts': 2,
  },
  'they notice what hangs': {
    'agent/node/components/health.ts': 24,
    'agent/network/probe/probe-pods.ts': 20,
    'agent/worker/runtime/containerd.ts': 6,
  },
  'they sample the load, the clock or the disk': {
    'agent/node/node.ts': 60,
    'agent/node/components/loop-delay.ts': 6,
    'agent/node/components/disk-reserve.ts': 6,
    'agent/cluster/certificate/renewal.ts': 6,
    'agent/feature/network/traffic/start.ts': 4,
    'agent/worker/eviction/eviction-manager.ts': 6,
    'agent/worker/eviction/storage-limits.ts': 6,
    'agent/worker/log/log-rotation.ts': 6,
    'agent/worker/manifest/manifest-folder.ts': 6,
    'agent/worker/image/gc/garbage-collector.ts': 4,
  },
  'they follow messages and requests; the limits leave room for repeated packets': {
    'mesh/link/peer.ts': 30,
    'mesh/udx/engine-schedule.ts': 30,
    'mesh/log/driver/after-timeout.ts': 20,
    'mesh/swarm/dht/announcer.ts': 8,
    'mesh/swarm/internals/dht-rpc.ts': 20,
    'mesh/swarm/lan/multicast.ts': 8,
    'api/server/request/deadlines.ts': 12,
    'api/client/work-queue.ts': 12,
  },
}
const runsPerMinute: Record<string, number | undefined> = Object.assign({}, ...Object.values(allowed))

/** Load only delays a poll, so it cannot exceed its limit for that reason. A file that is not listed may run on the sweep. */
function excessOf(runs: Record<string, number>): string[] {
  return Object.entries(runs).flatMap(([file, count]) => {
    const limit = Math.ceil(((runsPerMinute[file] ?? 1) * windowMs) / 60_000)
    return count > limit ? `${file}: ${count} runs, at most ${limit} are allowed` : []
  })
}

/** Waits for one window in which the node keeps all limits. The work after a start ends, but a poll exceeds them in every window. */
export async function expectOnlyListedTimers(node: string, read: () => Promise<Record<string, number>>): Promise<void> {
  let excess: string[] = []
  for (const endMs = performance.now() + 4 * windowMs; performance.now() < endMs; await Bun.sleep(1000)) {
    excess = excessOf(await read())
    if (excess.length === 0) return
  }
  throw new Error(
    [
      `Timers of the idle ${node} ran too often in ${windowMs / 1000} s:`,
      ...excess,
      'Wait for an event or a deadline, or run once a minute with msUntilNextSweep of mesh/clock/interval-boundary.ts.',
      'If only a poll can work, use msUntilNextTick, and list the file with its reason in test/cluster/idle-timers.ts.',
    ].join('\n'),
  )
}
