import { boundSiteOf } from '../../../../../api/object/site.ts'
import type { SiteSpec } from '../../../../../api/object/site-kind.ts'
import type { ValidatingWebhook } from '../../../../../api/schema/generated/types/admissionregistration-v1.ts'
import type { ReplicaSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { CronJob } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Lease } from '../../../../../api/schema/generated/types/coordination-v1.ts'
import type {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Service,
} from '../../../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../../../api/schema/generated/types/discovery-v1.ts'
import type { FailoverSettings } from '../../../../control/controller/node/failover-settings.ts'
import { controllerOf, keyFor, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import type { ReportedVolume } from '../../../data/volumes/index.ts'
import type { CheckedLog } from './peer-rpc.ts'
import type { Workload } from './prediction.ts'

export interface Storage {
  claim: PersistentVolumeClaim
  bound?: PersistentVolume
  volume?: ReportedVolume
}

/** The state of the cluster that a check reads. */
export interface ClusterFacts {
  nodes: readonly Node[]
  namespaces: ReadonlyMap<string, Namespace>
  /** The active pods that have a node. */
  pods: readonly Pod[]
  /** By uid. */
  replicaSets: ReadonlyMap<string, ReplicaSet>
  slices: readonly EndpointSlice[]
  /** Mutating and validating. */
  webhooks: readonly ValidatingWebhook[]
  voters: readonly string[]
  /** A copy counts as a replica as long as it is within `maxLoss`. */
  acceptsStaleCopies?: boolean
  failover: FailoverSettings
  /** By NAMESPACE/NAME. */
  storage: ReadonlyMap<string, Storage>
  cronJobs: readonly CronJob[]
  leases: readonly Lease[]
  services: readonly Service[]
  siteSpecs: ReadonlyMap<string, SiteSpec | undefined>
  /** The site logs that have a quorum. `planned` stands for the voters that a new log would get. */
  siteLogs: ReadonlyMap<string, Pick<CheckedLog, 'fenceWaitsMs' | 'voters' | 'leader' | 'arbiter'> | 'planned'>
  /** By server. */
  guards?: ReadonlyMap<string, CheckedLog['guard'] | undefined>
  nowMs: number
  /** Reports only on this namespace. Pods of the others still take up room. */
  onlyNamespace?: string
  /** Reports only on bound namespaces. */
  onlyBound?: boolean
}

export function isReported(
  { onlyNamespace, onlyBound, namespaces }: ClusterFacts,
  object: Pick<Pod, 'metadata'>,
): boolean {
  if (onlyBound) return boundSiteOf(namespaces.get(object.metadata?.namespace ?? '')) !== undefined
  return onlyNamespace === undefined || object.metadata?.namespace === onlyNamespace
}

export interface CheckedSite {
  name: string
  home: boolean
  nodes: readonly { name: string; ready: boolean }[]
}

export const nodeNamed = ({ nodes }: ClusterFacts, name: string | undefined): Node =>
  nodes.find((node) => nameOf(node) === name) ?? {}

export function workloadOf(pod: Pod, { replicaSets }: ClusterFacts): Workload {
  const owner = controllerOf(pod)
  const replicaSet = replicaSets.get(owner?.uid ?? '')
  const { kind = 'Pod', name = nameOf(pod) } = (replicaSet && controllerOf(replicaSet)) ?? owner ?? {}
  return { kind, namespace: namespaceOf(pod), name }
}

/** Leaves out ephemeral volumes, which a replacement does not need. */
export function storageOf(pod: Pod, { storage }: ClusterFacts): Storage[] {
  return (pod.spec?.volumes ?? [])
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    .map((name) => storage.get(keyFor(namespaceOf(pod), name)) ?? { claim: { metadata: { name } } })
}

export const unsharedStorageOf = (pod: Pod, facts: ClusterFacts): Storage[] =>
  storageOf(pod, facts).filter(({ volume }) => !volume?.spec.share)

export const pinsItsNode = (pod: Pod, { replicaSets }: ClusterFacts): boolean =>
  Boolean(replicaSets.get(controllerOf(pod)?.uid ?? '')?.spec?.template?.spec?.nodeName)
