import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import {
  cronjobs,
  deployments,
  replicasets,
  serviceaccounts,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import type { Deployment, ReplicaSet, StatefulSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { CronJob } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod, PodSpec, ServiceAccount } from '../../../../api/schema/generated/types/core-v1.ts'
import { nextImagesOf } from '../../../../api/schema/next-images.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { WaitingUpdate } from './update-puller.ts'

/**
 * The future pods of one namespace that no running pod shows: the next Job of each CronJob, and the replacement pod of
 * a StatefulSet that is updated only when a pod is deleted. Also the successors of pods whose update waits for its images.
 */
export class PodTemplates {
  readonly #namespace: string
  readonly #cronJobs: Informer<CronJob>
  readonly #statefulSets: Informer<StatefulSet>
  readonly #deployments: Informer<Deployment>
  readonly #replicaSets: Informer<ReplicaSet>
  readonly #accounts: Informer<ServiceAccount>

  constructor({ client, log }: { client: Client; log: Logger }, namespace: string, changed: () => void) {
    this.#namespace = namespace
    this.#accounts = createInformer(client, serviceaccounts, { log, namespace })
    this.#cronJobs = createInformer(client, cronjobs, { log, namespace })
    this.#statefulSets = createInformer(client, statefulsets, { log, namespace })
    this.#deployments = createInformer(client, deployments, { log, namespace })
    this.#replicaSets = createInformer(client, replicasets, { log, namespace })
    for (const informer of this.#informers) informer.addHandler({ added: changed, updated: changed, deleted: changed })
  }

  list(): Pod[] {
    const ofCronJobs = this.#cronJobs
      .list()
      .filter(({ spec }) => !spec?.suspend)
      .flatMap(({ spec }) => spec?.jobTemplate.spec?.template.spec ?? [])
    const ofStatefulSets = this.#statefulSets
      .list()
      .filter(({ spec }) => spec?.updateStrategy?.type === 'OnDelete' && spec.replicas !== 0)
      .flatMap(({ spec }) => spec?.template.spec ?? [])
    return [...ofCronJobs, ...ofStatefulSets].map((spec) => ({
      metadata: { namespace: this.#namespace },
      spec: { ...spec, imagePullSecrets: this.#secretsOf(spec) },
    }))
  }

  waitingUpdates(ownPods: readonly Pod[]): WaitingUpdate[] {
    return [...this.#statefulSets.list(), ...this.#deployments.list()].filter(nextImagesOf).flatMap((workload) => {
      const owners = [workload, ...this.#replicaSets.list().filter((set) => isOwnedBy(set, workload))]
      const spec = workload.spec!.template.spec!
      return ownPods
        .filter((pod) => !pod.metadata!.deletionTimestamp && owners.some((owner) => isOwnedBy(pod, owner)))
        .map((pod) => ({
          pod,
          generation: workload.metadata!.generation ?? 0,
          // A webhook may add pull secrets, which only the old pod shows.
          successor: { ...spec, imagePullSecrets: this.#secretsOf(spec) ?? pod.spec!.imagePullSecrets },
        }))
    })
  }

  stop(): void {
    for (const informer of this.#informers) informer.stop()
  }

  get #informers(): Informer<KubernetesObject>[] {
    return [this.#accounts, this.#cronJobs, this.#statefulSets, this.#deployments, this.#replicaSets]
  }

  /** Admission gives a pod without pull secrets those of its ServiceAccount. */
  #secretsOf(spec: PodSpec): PodSpec['imagePullSecrets'] {
    if (spec.imagePullSecrets?.length) return spec.imagePullSecrets
    return this.#accounts.get(`${this.#namespace}/${spec.serviceAccountName || 'default'}`)?.imagePullSecrets
  }
}

const isOwnedBy = (object: Pod | ReplicaSet, owner: KubernetesObject): boolean =>
  object.metadata?.ownerReferences?.some(({ uid, controller }) => controller && uid === owner.metadata?.uid) === true
