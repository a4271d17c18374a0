/** Finds the problems of applications in the cluster's objects. Pure. */
import { X509Certificate } from 'node:crypto'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { CronJob, Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { ContainerStatus, Pod, Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'
import { type Warning, warningKey } from '../../../../framework/warning.ts'
import { exceededStorageLimit } from './diagnosis/pod.ts'
import { isMuted, limited } from './selection.ts'
import {
  crashLoop,
  jobFailed,
  moreApplicationProblems,
  type Named,
  subjectOf,
  tlsSecretExpiring,
  workloadUnavailable,
} from './warnings.ts'

export interface Workload extends KubernetesObject {
  spec?: { replicas?: number }
  status?: { readyReplicas?: number; numberReady?: number; desiredNumberScheduled?: number }
}

export interface Applications {
  pods: Pod[]
  /** Those without a ready pod, and since when that is known. */
  unavailable: { workload: Workload; sinceMs: number }[]
  jobs: Job[]
  /** Those that have failed, although the Job may be gone. */
  cronJobs: CronJob[]
  secrets: Secret[]
  get(kind: string, key: string): KubernetesObject | undefined
}

/** A problem is reported between these times. */
interface Problem {
  warning: Warning
  /** The object, then its owners. */
  objects: KubernetesObject[]
  fromMs?: number
  untilMs?: number
}

const unavailableMs = 5 * 60_000
/** The kubelet resets a container's back-off after the same time. */
const recoveredMs = 10 * 60_000
const expiryNoticeMs = 14 * 24 * 3600_000
const maxListed = 20

export function restartedContainers({ status }: Pod): ContainerStatus[] {
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return []
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(
    ({ restartCount = 0 }) => restartCount >= 3,
  )
}

export function hasNoReadyPod({ spec, status }: Workload): boolean {
  return (spec?.replicas ?? status?.desiredNumberScheduled ?? 0) > 0 && !(status?.readyReplicas ?? status?.numberReady)
}

export function hasFailed({ status }: Job): boolean {
  return status?.conditions?.some(({ type, status }) => type === 'Failed' && status === 'True') ?? false
}

/** A timestamp, or ''. */
export function failedAt({ status }: Job): string {
  return status?.conditions?.find(({ type }) => type === 'Failed')?.lastTransitionTime ?? ''
}

/** `nextMs` is when the result may change although no object does. It is infinite if there is no such time. */
export function evaluate(
  all: Applications,
  listed: readonly Warning[],
  nowMs: number,
): { warnings: Warning[]; nextMs: number } {
  const listedKeys = new Set(listed.map(warningKey))
  const isListed = (warning: Warning) => listedKeys.has(warningKey(warning))
  const isActive = ({ fromMs = 0, untilMs = Infinity }: Problem) => fromMs <= nowMs && nowMs < untilMs
  const crashes = [...all.pods.flatMap((pod) => crashesOf(pod, all, isListed)), ...evictionLoops(all)]
  const crashing = new Set(crashes.filter(isActive).map(({ warning }) => warning.subject))
  const outages = all.unavailable.flatMap(({ workload, sinceMs }): Problem[] => {
    const warning = workloadUnavailable(named(workload))
    if (isListed(warning)) return [{ warning, objects: [workload] }]
    // A crashing pod is often ready for a moment, which would open and resolve this alert again and again.
    return crashing.has(subjectOf(named(workload)))
      ? []
      : [{ warning, objects: [workload], fromMs: sinceMs + unavailableMs }]
  })
  const problems = [
    ...outages,
    ...crashes,
    ...all.jobs.flatMap((job) => failureOf(job, all)),
    ...all.cronJobs.map((cronJob): Problem => ({ warning: jobFailed(named(cronJob)), objects: [cronJob] })),
    ...all.secrets.flatMap(expiryOf),
  ].filter(({ objects }) => !isMuted(...objects, all.get('Namespace', named(objects[0]!).namespace)))
  // Sorted, so that the same pod stands for its workload each time.
  const found = problems
    .filter(isActive)
    .map(({ warning }) => warning)
    .sort((a, b) => (a.line < b.line ? -1 : 1))
  // Failed Jobs and old Secrets accumulate, and must not use up the places of workloads that are down.
  const isOutage = ({ code }: Warning) => code === crashLoop.kind.code || code === workloadUnavailable.kind.code
  const warnings = [found.filter((one) => !isOutage(one)), found.filter(isOutage)].flatMap((group) =>
    limited(group, listed, maxListed),
  )
  if (new Set(found.map(warningKey)).size > warnings.length) warnings.push(moreApplicationProblems())
  const times = problems.flatMap(({ fromMs = 0, untilMs = 0 }) => [fromMs, untilMs]).filter((atMs) => atMs > nowMs)
  return { warnings, nextMs: times.reduce((a, b) => Math.min(a, b), Infinity) }
}

export function named({ kind = '', metadata: { namespace = '', name = '' } = {} }: KubernetesObject): Named {
  return { kind, namespace, name }
}

/** The object and the workloads that control it, such as a pod, its Job and that Job's CronJob. */
function withOwners(object: KubernetesObject, all: Applications, depth = 2): KubernetesObject[] {
  const { namespace, ownerReferences }: ObjectMeta = object.metadata ?? {}
  const { kind = '', name = '' } = ownerReferences?.find(({ controller }) => controller) ?? {}
  const owner =
    kind === 'ReplicaSet'
      ? all.get('Deployment', `${namespace}/${name.slice(0, name.lastIndexOf('-'))}`)
      : all.get(kind, `${namespace}/${name}`)
  return owner && depth > 0 ? [object, ...withOwners(owner, all, depth - 1)] : [object]
}

function crashesOf(pod: Pod, all: Applications, isListed: (warning: Warning) => boolean): Problem[] {
  const objects = withOwners(pod, all)
  return restartedContainers(pod).flatMap(({ name = '', state, lastState }): Problem[] => {
    const warning = crashLoop(named(objects.at(-1)!), named(pod).name, name)
    if (state?.waiting?.reason === 'CrashLoopBackOff') return [{ warning, objects }]
    const crashedMs = Date.parse((state?.terminated ?? lastState?.terminated)?.finishedAt ?? '') || 0
    return isListed(warning) ? [{ warning, objects, untilMs: crashedMs + recoveredMs }] : []
  })
}

/** An evicted pod is replaced and not restarted, so its workload has no back-off, and is ready most of the time. */
function evictionLoops(all: Applications): Problem[] {
  const evicted = all.pods.filter(exceededStorageLimit).map((pod) => withOwners(pod, all))
  const byWorkload = Map.groupBy(evicted, (objects) => subjectOf(named(objects.at(-1)!)))
  return [...byWorkload.values()].flatMap((own): Problem[] => {
    const thirdLastMs = own.map(([pod]) => evictedMs(pod as Pod)).sort((a, b) => b - a)[2]
    const objects = own[0]!
    if (!thirdLastMs) return []
    return [{ warning: crashLoop(named(objects.at(-1)!)), objects, untilMs: thirdLastMs + recoveredMs }]
  })
}

const evictedMs = ({ status }: Pod): number =>
  Date.parse(status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? '') || 0

function failureOf(job: Job, all: Applications): Problem[] {
  const objects = withOwners(job, all)
  const succeeded = (objects[1] as CronJob | undefined)?.status?.lastSuccessfulTime ?? ''
  return succeeded > failedAt(job) ? [] : [{ warning: jobFailed(named(objects.at(-1)!)), objects }]
}

function expiryOf(secret: Secret): Problem[] {
  const pem = Buffer.from(secret.data?.['tls.crt'] ?? '', 'base64')
  // Skein's own certificates have their own warning, and their Secrets outlive their Ingresses.
  if (secret.metadata?.annotations?.['skein.local/certificate-sha256'] === Bun.SHA256.hash(pem, 'hex')) return []
  try {
    const { validFrom, validTo } = new X509Certificate(pem)
    const endMs = Date.parse(validTo)
    // Short-lived certificates are normally renewed before their last sixth.
    const fromMs = endMs - Math.min(expiryNoticeMs, (endMs - Date.parse(validFrom)) / 6)
    return [
      { warning: tlsSecretExpiring(named(secret), endMs), objects: [secret], fromMs, untilMs: endMs },
      { warning: tlsSecretExpiring(named(secret), endMs, true), objects: [secret], fromMs: endMs },
    ]
  } catch {
    // Charts and operators create TLS Secrets with placeholders, which do not expire.
    return []
  }
}
