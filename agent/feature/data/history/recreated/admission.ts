import type { ApiObject } from '../../../../../api/object/object.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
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

function isCreatedByReconciler({ object, context, view, namespace }: AdmissionRequest): boolean {
  if (context.isStaged || !context.user.name.startsWith('system:serviceaccount:')) return false
  return isReconciled(object) || isReconciled(view.get(namespaces, '', namespace)?.object)
}

/** Makes a re-created PVC wait for its former volume instead of getting an empty one. See DESIGN.md. */
export function recreatedClaimGuard(sources: HistorySources): AdmissionPlugin {
  async function hold(request: AdmissionRequest, claim: ApiObject): Promise<void> {
    const former = await (await import('./former-data.ts')).findFormerData(sources, request)
    if (!former) return
    const { volume, revision } = former
    claim.spec = { ...claim.spec, volumeName: volume }
    claim.metadata.annotations = { ...claim.metadata.annotations, [awaitsUndoAnnotation]: String(revision) }
    request.context.warn(`the PVC waits for its earlier data: run skein undo ${revision}, or delete it to start empty`)
  }
  return {
    name: 'RecreatedPersistentVolumeClaim',
    mutate(request) {
      const { operation, definition, object } = request
      if (operation !== 'CREATE' || definition.resource !== 'persistentvolumeclaims' || definition.group !== '') return
      if (object && !hasOwnPlan(object) && isCreatedByReconciler(request)) return hold(request, object)
    },
  }
}
