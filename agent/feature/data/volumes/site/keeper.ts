/** Takes the steps of transfer.ts on every full peer. */
import type { Client } from '../../../../../api/client/client.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  siteOwnerUser,
  type VolumeRecord,
  volumeRecordPrefix,
} from '../../../../../api/object/volume-kind.ts'
import { namespaces, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { uidOf } from '../../../../control/object/meta.ts'
import { recordKeyOf } from '../../../../control/volume-state/ownership.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { OwnSiteLog, SiteLogs } from '../../../../framework/state/site-logs.ts'
import { SiteStepFailure } from '../../../../framework/state/site-step-failure.ts'
import { LogShares } from './log-shares.ts'
import { nextStep, reclaimed, type Step } from './transfer.ts'

export interface KeeperOptions {
  nodeName: string
  /** Of main, without `withSiteVolumes`. */
  client: Client
  volumes: Informer<ReplicatedVolume>
  siteLogs: SiteLogs
  log: Logger
}

type Work = () => Promise<unknown>

/** Other nodes leave the work to the site's leader for this long. */
const standbyMs = 3000
/** A refusal becomes a warning only if later runs repeat it. */
const refusedRecheckMs = 30_000

/** Main has no quorum, which has its own warning. */
const isCutOff = (error: Error): boolean => isReason(error, 'ServiceUnavailable')

export interface Keeper {
  failure: SiteStepFailure
  stop(): void
}

export function startKeeper({ nodeName, client, volumes, siteLogs, log }: KeeperOptions): Keeper {
  const stored = client.as(siteOwnerUser).resource(replicatedVolumes)
  const [allNamespaces, allNodes] = [
    createInformer(client, namespaces, { log }),
    createInformer(client, nodes, { log }),
  ]

  function isAbandoned(volume: ReplicatedVolume): boolean {
    const owner = siteOwnerOf(volume)
    return owner !== undefined && siteLogs.generationOf(owner.site) > owner.generation
  }

  function* siteWork(own: OwnSiteLog, refusals: string[]): Generator<Work> {
    const { status } = own
    const site = siteLogs.of(status.site)!
    const stepFor = (volume: ReplicatedVolume): Step | undefined =>
      nextStep(volume, status, own.records.get(recordKeyOf(volume)), {
        boundSite: boundSiteOf(allNamespaces.get(volume.spec.claim.namespace)),
        primarySite: siteOf(allNodes.get(volume.status.primary)),
      })
    let shares: LogShares | undefined
    for (const volume of volumes.list()) {
      const planned = stepFor(volume)
      if (!planned) continue
      if ('main' in planned && !siteOwnerOf(volume) && !own.records.get(recordKeyOf(volume))) {
        shares ??= new LogShares(status.site, volumes.list())
        const refusal = shares.admit(volume)
        if (refusal) {
          refusals.push(refusal)
          continue
        }
      }
      yield async () => {
        await own.barrier()
        const step = own.status.generation === status.generation ? stepFor(volume) : undefined
        return step && ('main' in step ? stored.update(step.main) : site.commit([step.log]))
      }
    }
    const uids = new Set(volumes.list().map(uidOf))
    for (const record of own.records.list<VolumeRecord>(volumeRecordPrefix).filter(({ value }) => !uids.has(value.uid)))
      yield async () => {
        const { items } = await stored.list()
        if (!items.map(uidOf).includes(record.value.uid)) await site.commit([{ ...record, value: null }])
      }
  }

  const failure = new SiteStepFailure('update site volumes', siteLogs)
  let dueSinceMs: number | undefined
  const reconciler = new Reconciler({
    async reconcile() {
      await Promise.all([volumes, allNamespaces, allNodes].map((informer) => informer.synced()))
      const { own } = siteLogs
      const reclaims = volumes
        .list()
        .filter(isAbandoned)
        .map(
          (volume): Work =>
            () =>
              stored.update(reclaimed(volume)),
        )
      const refusals: string[] = []
      const work = [...reclaims, ...(own ? siteWork(own, refusals) : [])]
      const finish = (): number | undefined => {
        failure.note(refusals[0])
        return refusals.length > 0 ? refusedRecheckMs : undefined
      }
      dueSinceMs = work.length > 0 ? (dueSinceMs ?? performance.now()) : undefined
      if (dueSinceMs === undefined) return finish()
      const waitMs = own?.status.leader === nodeName ? 0 : dueSinceMs + standbyMs - performance.now()
      if (waitMs > 0) return waitMs
      const results = await Promise.allSettled(work.map((one) => one()))
      const errors: Error[] = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
      if (errors.length > 0) throw errors.find((error) => !isCutOff(error)) ?? errors[0]
      return finish()
    },
    failed(error) {
      log.debug("a Volume differs from its site's log; trying again", { error: error.message })
      failure.note(isCutOff(error) ? undefined : error.message)
    },
    retry: { firstMs: 500, maxMs: 10_000 },
  })
  const wake = (): void => reconciler.wake()
  const moved = (before: KubernetesObject, now: KubernetesObject): void =>
    siteOf(before) === siteOf(now) ? undefined : wake()
  volumes.addHandler({ added: wake, updated: wake, deleted: wake })
  for (const informer of [allNamespaces, allNodes]) informer.addHandler({ added: wake, updated: moved, deleted: wake })
  const unsubscribe = siteLogs.onChange(wake)
  const stop = (): void => {
    unsubscribe()
    // A run may be waiting for a quorum.
    void reconciler.stop()
    allNamespaces.stop()
    allNodes.stop()
  }
  return { failure, stop }
}
