/**
 * Completes the warnings that a node has gathered, for health and alerts. The leader cannot publish the causes, because only
 * the reports say which volumes are full, and a changing cause would be a write to every site. Pure.
 */
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { daemonsets, deployments, jobs, pods, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { type Diagnosis, firstOf, type Objects, ownFault, readable } from './diagnosis/objects.ts'
import { diagnosePod } from './diagnosis/pod.ts'
import { diagnoseWorkload, type PodOwner } from './diagnosis/workload.ts'
import { obstacles } from './obstacles.ts'
import { podsOf } from './outages.ts'
import { failedAt, hasFailed } from './rules.ts'
import { unpublished } from './unpublished.ts'
import { type ClusterState, objectsIn } from './view-objects.ts'
import { crashLoop, jobFailed, withDiagnosis, workloadUnavailable } from './warnings.ts'

const explained = [crashLoop, workloadUnavailable, jobFailed].map(({ kind }) => kind.code)
const owners = [deployments, statefulsets, daemonsets] as ResourceRef<PodOwner>[]

export function diagnosed<Report extends { node: string; warnings?: Warning[] }>(
  reports: readonly Report[],
  ownNode: string,
  given: ClusterState,
): Report[] {
  const warnings = reports.flatMap((report) => report.warnings ?? [])
  const state = { ...given, warnings }
  return reports.map((report) => {
    if (report.node !== ownNode || !report.warnings) return report
    const own = report.warnings.map((one) => (explained.includes(one.code) ? withCause(one, state) : one))
    return { ...report, warnings: [...own, ...obstacles(state), ...unpublished(state)] }
  })
}

function withCause(warning: Warning, state: ClusterState): Warning {
  const [namespace = '', kind, name = ''] = warning.subject.split('/')
  const objects = objectsIn(state, namespace)
  if (warning.code === jobFailed.kind.code) return withDiagnosis(warning, lastFailure(objects, kind!, name))
  const ofPod = (pod?: Pod) => pod && diagnosePod(objects, pod)
  const ref = owners.find((one) => one.kind.toLowerCase() === kind)
  const owner = ref && readable(objects, ref, name)
  if (!owner) return withDiagnosis(warning, kind === 'pod' ? ofPod(readable(objects, pods, name)) : undefined)
  const own = podsOf(objects, ref.kind, owner)
  // A crashing pod is often ready for a moment.
  return withDiagnosis(warning, diagnoseWorkload(objects, ref.kind, owner, own) ?? firstOf(own, ofPod))
}

/** Why a Job, or the last failed Job of a CronJob, has failed. */
function lastFailure(objects: Objects, kind: string, name: string): Diagnosis | undefined {
  const isMeant = ({ metadata }: Job) =>
    kind === 'job'
      ? metadata?.name === name
      : metadata?.ownerReferences?.some((owner) => owner.kind === 'CronJob' && owner.name === name)
  const [job] = objects
    .list(jobs)!
    .filter((one) => isMeant(one) && hasFailed(one))
    .sort((a, b) => failedAt(b).localeCompare(failedAt(a)))
  if (!job) return undefined
  const { name: jobName, namespace } = job.metadata!
  const inManifest = `in the manifest of job/${jobName}, and create it again`
  const found =
    diagnoseWorkload(objects, 'Job', job as PodOwner, podsOf(objects, 'Job', job)) ??
    (job.status?.conditions?.some(({ reason }) => reason === 'DeadlineExceeded')
      ? ownFault('it did not finish within its activeDeadlineSeconds', `raise that limit ${inManifest}`)
      : undefined)
  if (!found || kind === 'job') return found
  const edit = `with kubectl edit cronjob/${name} -n ${namespace}`
  return { ...found, remedy: found.remedy.replace(inManifest, edit).replace("in the Job's manifest", edit) }
}
