/** What the controller does beside Helm for a site's Jobs and volumes. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import { canonicalQuantity, compareQuantities } from '../../../../../api/schema/quantity.ts'
import { type ApiObject, isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { digestOf } from '../../../applications/manifests/index.ts'
import type { Drift } from './drift.ts'
import {
  annotationOf,
  entriesOf,
  finishedJobsAnnotation,
  isOfRelease,
  knownClaimsAnnotation,
  restoredObjectsAnnotation,
  sizesAnnotation,
} from './marks.ts'

const maxFinishedJobs = 200
const maxKnownClaims = 200
/** Beyond this, the oldest entry is dropped, and the pods that use its object restart once more. */
const maxRestoredObjects = 200

/** Of its name and the fields that cannot be changed, without what the API generates. */
export function jobDigest(job: Job): string {
  const { suspend, parallelism, backoffLimit, activeDeadlineSeconds, ttlSecondsAfterFinished, ...fixed } = job.spec!
  const { selector, template, ...rest } = fixed
  const labels = Object.entries(template.metadata?.labels ?? {}).filter(
    ([name]) => !/(^|\/)(controller-uid|job-name)$/.test(name),
  )
  return digestOf([nameOf(job), rest, labels.sort(), template.metadata?.annotations ?? {}, template.spec]).slice(0, 16)
}

/** The namespace's record of finished Jobs, with the newest last. */
export function finishedJobs(namespace: KubernetesObject | undefined, jobs: readonly Job[]): string {
  const present = jobs.filter((job) => isOfRelease(job) && job.status?.completionTime).map(jobDigest)
  const earlier = entriesOf(namespace, finishedJobsAnnotation).filter((digest) => !present.includes(digest))
  return [...earlier, ...present.sort()].slice(-maxFinishedJobs).join()
}

/** The namespace's record of its release's PVCs. A name is dropped once the PVC neither exists nor is declared. */
export function knownClaims(
  namespace: KubernetesObject | undefined,
  claims: readonly PersistentVolumeClaim[],
  { declared }: Drift,
): string {
  const isDeclared = (name: string): boolean => declared?.has(`PersistentVolumeClaim ${name}`) === true
  const earlier = entriesOf(namespace, knownClaimsAnnotation).filter((name) => !declared || isDeclared(name))
  const present = claims.filter((one) => !isDeleting(one) && (isOfRelease(one) || isDeclared(nameOf(one)))).map(nameOf)
  return [...new Set([...earlier, ...present])].sort().slice(0, maxKnownClaims).join()
}

/** The namespace's record of restored configuration, after a rollout that begins `now` has undone the changes by hand. */
export function restoredObjects(
  namespace: KubernetesObject,
  { changedConfiguration = [] }: Drift,
  now: string,
): string {
  const earlier = entriesOf(namespace, restoredObjectsAnnotation).filter(
    (entry) => !changedConfiguration.includes(entry.split('=')[0]!),
  )
  return [...earlier, ...changedConfiguration.map((name) => `${name}=${now}`)].slice(-maxRestoredObjects).join()
}

/** Helm prunes only what a successful revision had, so it never removes a workload that a failed revision has added. */
export function isLeftOver(kind: string, workload: ApiObject, release: string, { declared }: Drift): boolean {
  if (annotationOf(workload, 'meta.helm.sh/release-name') !== release || workload.metadata?.ownerReferences)
    return false
  const isKept = annotationOf(workload, 'helm.sh/resource-policy') === 'keep'
  return !isKept && !isDeleting(workload) && declared?.has(`${kind} ${nameOf(workload)}`) === false
}

/** The PVCs of a StatefulSet that are smaller than Helm wants, with their new size. Only a bound PVC can grow. */
export function grownClaims(set: StatefulSet, claims: readonly PersistentVolumeClaim[]): PersistentVolumeClaim[] {
  return entriesOf(set, sizesAnnotation).flatMap((entry) => {
    const [template, text = ''] = entry.split('=')
    const size = canonicalQuantity(text)
    return claims.flatMap((claim) => {
      const isOfTemplate = nameOf(claim).replace(/-\d+$/, '') === `${template}-${nameOf(set)}`
      if (!size || !isOfTemplate || claim.status?.phase !== 'Bound' || isDeleting(claim)) return []
      if (compareQuantities(claim.spec!.resources!.requests!.storage!, size) >= 0) return []
      const next = structuredClone(claim)
      next.spec!.resources!.requests!.storage = size
      return next
    })
  })
}
