import type { ApiObject } from '../../../../../api/object/object.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { namespaces, persistentvolumes, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import type { StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { HistorySources } from '../model/query-context.ts'
import { awaitsUndoAnnotation, isReconciled } from '../model/reconcilers.ts'

/** The PVC says where its data comes from, or is meant to be empty each time. */
function hasOwnPlan({ metadata, spec = {} }: ApiObject): boolean {
  const { labels = {}, annotations = {}, ownerReferences = [] } = metadata
  const hasSource = spec.volumeName || spec.selector || spec.dataSource || spec.dataSourceRef
  const isHook = 'helm.sh/hook' in annotations || 'argocd.argoproj.io/hook' in annotations
  const isEphemeral = ownerReferences.some(({ kind }) => kind === 'Pod')
  return Boolean(hasSource) || isHook || isEphemeral || 'velero.io/restore-name' in labels
}

function isTemplateOf({ metadata, spec }: StatefulSet, claim: string): boolean {
  const stem = claim.replace(/-\d+$/, '')
  return spec?.volumeClaimTemplates?.some((one) => stem === `${one.metadata?.name}-${metadata?.name}`) ?? false
}

/** A PVC from a template has no reconciler's label, and neither has a namespace that Argo CD or a HelmRelease creates itself. */
function reconciledObjects({ object, view, namespace }: AdmissionRequest): ApiObject[] {
  const name = object!.metadata.name ?? ''
  const sets = view.list(statefulsets, namespace).filter((set) => isTemplateOf(set as unknown as StatefulSet, name))
  return [object, ...sets, view.get(namespaces, '', namespace)?.object].filter(isReconciled) as ApiObject[]
}

function hasRetainedVolume({ object, view, namespace }: AdmissionRequest): boolean {
  return view.list(persistentvolumes).some((volume) => {
    const { claimRef, persistentVolumeReclaimPolicy } = (volume as unknown as PersistentVolume).spec ?? {}
    const isOwn = claimRef?.namespace === namespace && claimRef?.name === object!.metadata.name
    return isOwn && persistentVolumeReclaimPolicy === 'Retain'
  })
}

/** Makes a re-created PVC wait for its former volume instead of getting an empty one. See DESIGN.md. */
export function recreatedClaimGuard(sources: HistorySources): AdmissionPlugin {
  async function hold(request: AdmissionRequest, claim: ApiObject, reconciled: ApiObject[]): Promise<void> {
    const former = await (await import('./former-data.ts')).findFormerData(sources, request, reconciled)
    if (!former) return
    const { volume, revision } = former
    // The default class would be local-path even in a protected namespace, because the PVC names a volume.
    const storageClassName = claim.spec?.storageClassName ?? former.storageClassName
    claim.spec = { ...claim.spec, volumeName: volume, storageClassName }
    claim.metadata.annotations = { ...claim.metadata.annotations, [awaitsUndoAnnotation]: String(revision) }
    request.context.warn(`the PVC waits for its earlier data: run skein undo ${revision}, or delete it to start empty`)
  }
  return {
    name: 'RecreatedPersistentVolumeClaim',
    mutate(request) {
      const { operation, definition, object, context } = request
      if (operation !== 'CREATE' || definition.resource !== 'persistentvolumeclaims' || definition.group !== '') return
      if (!object || hasOwnPlan(object)) return
      if (context.isStaged || !context.user.name.startsWith('system:serviceaccount:')) return
      const reconciled = reconciledObjects(request)
      if (reconciled.length > 0 || hasRetainedVolume(request)) return hold(request, object, reconciled)
    },
  }
}
