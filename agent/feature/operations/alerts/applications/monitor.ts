import type { Client } from '../../../../../api/client/client.ts'
import type { Informer, WorkQueue } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { createWorkQueue } from '../../../../../api/client/work-queue.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  cronjobs,
  daemonsets,
  deployments,
  jobs,
  namespaces,
  pods,
  secrets,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { LeaderTask } from '../../../../framework/runnable.ts'
import { CronFailures, deletesFailedJobs } from './cron-failures.ts'
import { PublishedWarnings } from './published.ts'
import { type Applications, evaluate, hasFailed, hasNoReadyPod, restartedContainers, type Workload } from './rules.ts'

interface MonitorOptions {
  client: Client
  term: number
  nowMs(): number
  log: Logger
  /** Changes are collected for this long, which also limits the rate of writes. */
  batchMs?: number
}

/** Cluster time can jump. */
const maxSleepMs = 3600_000

/** At the leader: watches applications and publishes their problems. */
export function monitorApplications({ client, term, nowMs, log, batchMs = 10_000 }: MonitorOptions): LeaderTask {
  const published = new PublishedWarnings(client, log)
  const byKind = new Map<string, Pick<Informer<KubernetesObject>, 'get' | 'synced' | 'stop'>>()
  const queue: WorkQueue = createWorkQueue({ work, log, baseDelayMs: batchMs, maxDelayMs: 5 * 60_000 })
  const wake = () => queue.addAfter('', batchMs)
  const onChange = { metadataOnly: true, added: wake, updated: wake, deleted: wake }
  /** Returns a function that lists the suspects, so that an evaluation does not read healthy objects. */
  const follow = <T extends KubernetesObject>(
    ref: ResourceRef<T>,
    isSuspect: (object: T) => boolean,
    { fieldSelector, seen }: { fieldSelector?: string; seen?(object: T): void } = {},
  ) => {
    const informer = createInformer(client, ref, { fieldSelector, isFrugal: true, log })
    informer.addIndex('suspect', (object) => (isSuspect(object) ? ['true'] : []))
    informer.addHandler(onChange)
    if (seen) informer.addHandler({ added: seen, updated: (_, object) => seen(object) })
    byKind.set(ref.kind, informer)
    return () => informer.byIndex('suspect', 'true')
  }
  const restarted = follow(pods, (pod) => restartedContainers(pod).length > 0 || pod.status?.reason === 'Evicted')
  const down = [deployments, statefulsets, daemonsets].map((ref) => follow(ref as ResourceRef<Workload>, hasNoReadyPod))
  const cronFailures = new CronFailures()
  const failed = follow(jobs, hasFailed, { seen: (job) => cronFailures.note(job) })
  const certificates = follow(secrets, () => true, { fieldSelector: 'type=kubernetes.io/tls' })
  const selfCleaning = follow(cronjobs, deletesFailedJobs)
  follow(namespaces, () => false)
  published.informer.addHandler(onChange)
  const informers = [published.informer, ...byKind.values()]
  let downSinceMs = new Map<string | undefined, number>()

  async function work(): Promise<void> {
    await Promise.all(informers.map((informer) => informer.synced()))
    const unavailable = down
      .flatMap((list) => list())
      .map((workload) => ({ workload, sinceMs: downSinceMs.get(workload.metadata?.uid) ?? nowMs() }))
    downSinceMs = new Map(unavailable.map(({ workload, sinceMs }) => [workload.metadata?.uid, sinceMs]))
    const all: Applications = {
      pods: restarted(),
      unavailable,
      jobs: failed(),
      cronJobs: cronFailures.failing(selfCleaning(), published.list(), nowMs()),
      secrets: certificates(),
      get: (kind, key) => byKind.get(kind)?.get(key),
    }
    const { warnings, nextMs } = evaluate(all, published.list(), nowMs())
    await published.publish(client, term, warnings)
    if (Number.isFinite(nextMs)) queue.addAfter('', Math.min(Math.max(nextMs - nowMs(), batchMs), maxSleepMs))
  }

  queue.add('')
  return {
    async stop() {
      for (const informer of informers) informer.stop()
      await queue.stop()
    },
  }
}
