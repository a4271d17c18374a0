/** The annotations through which admission and the controller of SiteStacks cooperate. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'

/** On a pod template: a digest of the stack's ConfigMaps and Secrets that it uses. */
export const configAnnotation = 'skein.local/config-digest'
/** On a Job: `outdated` if Helm wants another Job of this name, and `finished` if it stands for a Job that has already run. */
export const jobStateAnnotation = 'skein.local/job-state'
/** On a StatefulSet: `TEMPLATE=SIZE` for each of its volume templates that Helm wants larger. */
export const sizesAnnotation = 'skein.local/volume-sizes'
/** On a Namespace: the digests of its Jobs that have succeeded. */
export const finishedJobsAnnotation = 'skein.local/finished-jobs'
/** On a Namespace: the PVCs of its release that have existed, which Helm must not create again. */
export const knownClaimsAnnotation = 'skein.local/known-pvcs'
/** On a Namespace: `RESOURCE/NAME=TIME` for each ConfigMap or Secret of which a rollout has undone a change by hand. */
export const restoredObjectsAnnotation = 'skein.local/restored-objects'
/** An earlier release wrote one time for the whole namespace. It stays in the digests, because pods would restart without it. */
export const restoredAtAnnotation = 'skein.local/config-restored'
/** On a Namespace: when its site was stopped. */
export const stoppedAtAnnotation = 'skein.local/site-stack-stopped'

export const annotationOf = (object: KubernetesObject | undefined, name: string): string | undefined =>
  object?.metadata?.annotations?.[name]

/** The entries of an annotation that is a list with commas. */
export const entriesOf = (object: KubernetesObject | undefined, name: string): string[] =>
  annotationOf(object, name)?.split(',').filter(Boolean) ?? []

/** An empty value removes the annotation. Changes the object. */
export function annotate(object: KubernetesObject, name: string, value: string | undefined): void {
  if (!value) return void delete object.metadata?.annotations?.[name]
  object.metadata = { ...object.metadata, annotations: { ...object.metadata?.annotations, [name]: value } }
}

/** Helm marks the objects of a release, but not its hooks. */
export const isOfRelease = (object: KubernetesObject | undefined): boolean =>
  annotationOf(object, 'meta.helm.sh/release-name') !== undefined
