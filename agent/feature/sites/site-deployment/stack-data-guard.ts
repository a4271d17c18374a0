import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../api/resource/admission.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { StatefulSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import { controlNamespace, stackOf } from './shared/stack.ts'

/** The stack in whose namespace this resource is written. Deleting the namespace ends the protection. */
function guardingStack(
  { definition, subresource, view, namespace }: AdmissionRequest,
  group: string,
  resource: string,
): string | undefined {
  if (definition.resource !== resource || definition.group !== group || subresource !== '') return undefined
  const object = view.get(namespaces, '', namespace)?.object
  return object?.metadata.deletionTimestamp ? undefined : stackOf(object)
}

/** Keeps the PVCs of a SiteStack when a new version drops them or their owner, and when a site is stopped. */
export const stackDataGuard: AdmissionPlugin = {
  name: 'SiteStackData',
  mutate(request) {
    const { object } = request
    if (!object) return
    if (guardingStack(request, '', 'persistentvolumeclaims'))
      object.metadata.annotations = { ...object.metadata.annotations, 'helm.sh/resource-policy': 'keep' }
    const { spec } = object as StatefulSet
    if (spec && guardingStack(request, 'apps', 'statefulsets'))
      spec.persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Retain', whenScaled: 'Retain' }
  },
  validate(request) {
    const { operation, context, current, definition, name } = request
    const stack = operation === 'DELETE' && guardingStack(request, '', 'persistentvolumeclaims')
    if (!stack) return
    // Helm ignores the annotation on a hook.
    const isHelm = context.user.name.startsWith(`system:serviceaccount:${controlNamespace(stack)}:`)
    // A PVC that belongs to a pod is an ephemeral volume.
    const isCollected = context.isTrusted && current?.metadata.ownerReferences?.some(({ kind }) => kind !== 'Pod')
    if (isHelm || isCollected)
      throw forbidden(
        definition,
        name,
        `the SiteStack ${stack} never deletes data: use kubectl delete pvc if you no longer need it`,
      )
  },
}
