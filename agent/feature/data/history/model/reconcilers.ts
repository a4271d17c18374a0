import type { KubernetesObject } from '../../../../../api/object/object.ts'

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

/** The revision whose undo gives this PVC its data. Undefined unless the PVC is waiting for that. */
export function awaitedUndo({ metadata }: KubernetesObject): number | undefined {
  const { annotations = {} } = metadata ?? {}
  const revision = annotations[awaitsUndoAnnotation] ?? ''
  const isBound = 'pv.kubernetes.io/bind-completed' in annotations
  return !isBound && /^\d{1,15}$/.test(revision) ? Number(revision) : undefined
}
