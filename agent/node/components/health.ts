import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'
import { gauge } from '../../framework/metrics.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import { StoreHealth, storeCheckIntervalMs } from '../status/store-health.ts'
import { retentionFailing } from '../status/warnings.ts'

/** A trial read is the costly part of a check, so a healthy store gets fewer. */
const checksPerRead = 4

/** Checks the store periodically, and exports the failing health checks of all components as metrics. */
export async function start({
  running,
  mesh: { consensus },
  cluster: { store },
  log,
}: {
  running: RunningFeatures
  mesh: Mesh
  cluster: OpenCluster
  log: Logger
}): Promise<Started> {
  const storeHealth = new StoreHealth()
  let hasFailed = false
  let checks = 0
  let error: string | undefined
  const look = async () => {
    if (error !== undefined || store.failure !== undefined || checks++ % checksPerRead === 0) {
      error = await store.list('', { limit: 1 }).then(
        () => undefined,
        ({ message }: Error) => message,
      )
    }
    const { commit, applied } = consensus.status
    storeHealth.note({ error, revision: store.revision, commit, applied })
    if (store.failure === undefined) return
    if (!hasFailed) running.fail('store', 'it has stopped')
    hasFailed = true
    // A leader whose store has stopped can run no controller, and nothing would mark its Node as not ready.
    consensus.standDown()
  }
  const reconciler = new Reconciler({
    reconcile: () => look().then(() => msUntilNextTick(storeCheckIntervalMs)),
    failed: ({ message }) => log.warn('the health of the store was not checked', { error: message }),
    retry: storeCheckIntervalMs,
  })
  reconciler.wakeAfter(storeCheckIntervalMs)
  return {
    // A read from a failing disk may never end, so it is not waited for.
    stop: async () => void reconciler.stop(),
    warnings: () => [
      ...storeHealth.warnings,
      ...(store.retentionFailure === undefined ? [] : [retentionFailing(store.retentionFailure)]),
    ],
    hasHealthChecks: true,
    metrics() {
      const failures = running.warnings.failures()
      const checks = new Map(failures.map(({ check, peer = '' }) => [`${check} ${peer}`, { check, peer }]))
      return [
        gauge('skein_health_checks_failing', 'Health checks that fail on this node.', failures.length),
        ...[...checks.values()].map((labels) =>
          gauge('skein_health_check_failing', 'A health check that fails; absent while it passes.', 1, labels),
        ),
      ]
    },
  }
}
