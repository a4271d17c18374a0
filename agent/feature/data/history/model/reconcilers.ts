import type { ApiObject, KubernetesObject } from '../../../../../api/object/object.ts'
import { keyOf } from './stored-object.ts'

/** On a PVC that waits for the data of its deleted predecessor: the revision of that deletion. */
export const awaitsUndoAnnotation = 'skein.local/awaits-undo'

const reconcilerLabels = [
  'skein.local/site-stack',
  'kustomize.toolkit.fluxcd.io/name',
  'helm.toolkit.fluxcd.io/name',
  'argocd.argoproj.io/instance',
]

/** Whether a SiteStack, Flux or Argo CD declares the object, and so creates it again without anybody asking. */
export function isReconciled(object: KubernetesObject | undefined): boolean {
  const { labels = {}, annotations = {} } = object?.metadata ?? {}
  return reconcilerLabels.some((name) => name in labels) || 'argocd.argoproj.io/tracking-id' in annotations
}

/** The Helm release that has installed the object. */
export const releaseOf = (object: KubernetesObject | undefined): string | undefined =>
  object?.metadata?.annotations?.['meta.helm.sh/release-name']

/** Whether the Secret is Helm's record of an upgrade or rollback. */
export const isUpgradeRecord = ({ type, metadata }: ApiObject): boolean =>
  type === 'helm.sh/release.v1' && metadata.labels?.version !== '1'

/** The key of the SiteStack, HelmRelease or Kustomization that declares the object. Argo CD's marks do not say where their Application is. */
export function declarationOf({ metadata }: KubernetesObject): string | undefined {
  const labels = metadata?.labels ?? {}
  const stack = labels['skein.local/site-stack']
  if (stack) return keyOf('sitestacks.skein.local', '', stack)
  for (const [resource, group] of [
    ['helmreleases', 'helm.toolkit.fluxcd.io'],
    ['kustomizations', 'kustomize.toolkit.fluxcd.io'],
  ]) {
    const [namespace, name] = [labels[`${group}/namespace`], labels[`${group}/name`]]
    if (namespace && name) return keyOf(`${resource}.${group}`, namespace, name)
  }
  return undefined
}

/** The revision whose undo gives this PVC its data. Undefined unless the PVC is waiting for that. */
export function awaitedUndo({ metadata }: KubernetesObject): number | undefined {
  const { annotations = {} } = metadata ?? {}
  const revision = annotations[awaitsUndoAnnotation] ?? ''
  const isBound = 'pv.kubernetes.io/bind-completed' in annotations
  return !isBound && /^\d{1,15}$/.test(revision) ? Number(revision) : undefined
}
