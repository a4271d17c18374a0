/** Adjusts the objects that Helm applies in a stack's namespace. This works for any chart, because it sees the rendered objects. */
import { podReferences } from '../../../../../api/auth/node/references.ts'
import { isEqualJson } from '../../../../../api/object/json-value.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { namespaces, persistentvolumeclaims, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import type { Deployment, StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import { compareQuantities } from '../../../../../api/schema/quantity.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { digestOf } from '../../../applications/manifests/index.ts'
import { stackOf } from '../shared/stack.ts'
import {
  annotate,
  annotationOf,
  configAnnotation,
  entriesOf,
  finishedJobsAnnotation,
  isOfRelease,
  jobStateAnnotation,
  knownClaimsAnnotation,
  restoredAtAnnotation,
  restoredObjectsAnnotation,
  sizesAnnotation,
} from './marks.ts'
import { jobDigest } from './upkeep.ts'

/** The pods then restart if, and only if, their configuration has changed. Helm applies ConfigMaps and Secrets before workloads. */
function stampConfiguration({ object, view, namespace }: AdmissionRequest): void {
  const template = (object as Deployment).spec?.template
  if (!template?.spec) return
  const own = view.get(namespaces, '', namespace)?.object
  const restored = entriesOf(own, restoredObjectsAnnotation)
  const used = podReferences({ spec: { ...template.spec, imagePullSecrets: undefined } }).flatMap(
    ([resource, name]) => {
      if (resource !== 'configmaps' && resource !== 'secrets') return []
      const source = view.get({ group: '', resource }, namespace, name)?.object
      const isHook = annotationOf(source, 'helm.sh/hook') !== undefined
      if (!source || !(isHook || isOfRelease(source) || stackOf(source))) return []
      const restorations = restored.filter((entry) => entry.startsWith(`${resource}/${name}=`))
      // The UID salts the digest, which more users can read than a Secret. A hook gets a new UID in each run.
      return [[isHook || source.metadata.uid, source.data, source.binaryData, ...restorations]]
    },
  )
  const restoredAt = annotationOf(own, restoredAtAnnotation)
  annotate(template, configAnnotation, used.length > 0 ? digestOf([used, restoredAt]) : undefined)
}

/** A StatefulSet's volume templates cannot be changed, so the controller grows the PVCs instead. */
function recordLargerVolumes(set: StatefulSet, current: StatefulSet | undefined): void {
  const sizes = (set.spec?.volumeClaimTemplates ?? []).flatMap((template) => {
    const stored = current?.spec?.volumeClaimTemplates?.find((one) => nameOf(one) === nameOf(template))
    const [requests, size] = [template.spec?.resources?.requests, stored?.spec?.resources?.requests?.storage]
    if (!size || !requests?.storage || compareQuantities(requests.storage, size) <= 0) return []
    const entry = `${nameOf(template)}=${requests.storage}`
    requests.storage = size
    return entry
  })
  annotate(set, sizesAnnotation, sizes.join())
}

function prepareJob(job: Job, current: Job | undefined, namespace: KubernetesObject): void {
  if (!job.spec) return
  // The Job is the record of its outcome, and Helm would create an expired Job again.
  delete job.spec.ttlSecondsAfterFinished
  const digest = jobDigest(job)
  if (current && digest !== jobDigest(current)) {
    job.spec = structuredClone(current.spec!)
    annotate(job, jobStateAnnotation, 'outdated')
    return
  }
  const hasRun = entriesOf(namespace, finishedJobsAnnotation).includes(digest) && !current?.status?.completionTime
  annotate(job, jobStateAnnotation, hasRun ? 'finished' : undefined)
  if (hasRun) job.spec.suspend = true
}

function refuseEmptyClaim({ definition, object }: AdmissionRequest, namespace: KubernetesObject): void {
  if (!entriesOf(namespace, knownClaimsAnnotation).includes(nameOf(object!))) return
  const allow = `kubectl annotate namespace ${nameOf(namespace)} ${knownClaimsAnnotation}-`
  throw forbidden(
    definition,
    nameOf(object!),
    `it was deleted: restore it from a backup, or allow an empty PVC with ${allow}. Then change the stack's spec.revision`,
  )
}

/** A StatefulSet's PVCs carry its name, so a renamed one would open empty. Its selector shows that it is the same application. */
function refuseRenamedSet({ definition, object, view, namespace }: AdmissionRequest): void {
  const set = object as StatefulSet
  const claimsOf = (one: StatefulSet): string[] =>
    (one.spec?.volumeClaimTemplates ?? []).map(
      (each) => `${nameOf(each)}-${nameOf(one)}-${one.spec?.ordinals?.start ?? 0}`,
    )
  const exists = (claim: string): boolean => view.get(persistentvolumeclaims, namespace, claim) !== undefined
  if (claimsOf(set).every(exists)) return
  for (const former of view.list(statefulsets, namespace) as unknown as StatefulSet[]) {
    const claim = claimsOf(former).find(exists)
    if (!claim || !isOfRelease(former) || !isEqualJson(former.spec?.selector, set.spec?.selector)) continue
    const allow = `kubectl delete statefulset ${nameOf(former)} -n ${namespace}`
    throw forbidden(
      definition,
      nameOf(set),
      `it would replace the StatefulSet ${nameOf(former)}, and start without the data in the PVC ${claim}: keep the earlier name, or allow an empty PVC with ${allow}, and then change the stack's spec.revision`,
    )
  }
}

/** For a request by the Helm of the stack that has this namespace. */
export async function adjustHelmWrite(request: AdmissionRequest, registry: Registry): Promise<void> {
  const { object, current, definition, view } = request
  const namespace = view.get(namespaces, '', request.namespace)?.object
  if (!namespace || !isOfRelease(object)) return
  const resource = `${definition.group}/${definition.resource}`
  if (resource === 'batch/jobs') prepareJob(object as Job, current as Job | undefined, namespace)
  if (resource === '/persistentvolumeclaims' && !current) refuseEmptyClaim(request, namespace)
  if (resource === 'apps/statefulsets' && !current) refuseRenamedSet(request)
  if (resource === 'apps/statefulsets') recordLargerVolumes(object as StatefulSet, current as StatefulSet | undefined)
  if (!/^apps\/(deployments|statefulsets|daemonsets)$/.test(resource)) return
  // Helm may have written the configuration through another node.
  await registry.refresh()
  stampConfiguration({ ...request, view: registry.view() })
}
