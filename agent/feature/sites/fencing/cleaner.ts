import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { PodGates } from '../../../framework/state/pod-gates.ts'
import type { SiteLogs } from '../../../framework/state/site-logs.ts'
import { lacksQuorum, SiteStepFailure } from '../../../framework/state/site-step-failure.ts'
import { forgetRemovedServers, reviewBans } from './cleanup.ts'
import { VolumeReleaser } from './external/release.ts'
import type { OwnServer } from './own-server.ts'
import type { FencingLog } from './protocol/records.ts'

export interface CleanerNeeds {
  localApi: Pick<LocalApi, 'registry' | 'client'>
  log: Logger
  cluster: { membership: Pick<Membership, 'nodeNamed' | 'awaitedNamed'> }
  siteLogs: SiteLogs
  podGates: PodGates
}

/** Runs the steps of cleanup.ts, and releases external volumes. */
export function createCleaner(
  node: CleanerNeeds,
  server: OwnServer,
  fencingLog: () => FencingLog | undefined,
): { cleaner: Reconciler; cleanupFailure: SiteStepFailure } {
  const { siteLogs, podGates } = node
  const { registry } = node.localApi
  const { membership } = node.cluster
  const isMember = (name: string): boolean => Boolean(membership.nodeNamed(name) ?? membership.awaitedNamed(name))
  const cleanupFailure = new SiteStepFailure('clean up after fencing', siteLogs)
  const releaser = new VolumeReleaser(node.localApi, node.log.child('fencing'))
  const cleaner: Reconciler = new Reconciler({
    async reconcile() {
      await reviewBans(server, podGates.worker, registry)
      const current = fencingLog()
      if (current) await releaser.release(current)
      if (current?.own.status.leader === server.name) await forgetRemovedServers(current, registry, isMember)
      cleanupFailure.note(undefined)
    },
    failed: (error) => cleanupFailure.note(lacksQuorum(error) ? undefined : error.message),
    retry: { firstMs: 1000, maxMs: 10_000 },
    delaysWakeAfterFailure: true,
  })
  return { cleaner, cleanupFailure }
}
