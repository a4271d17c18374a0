import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'

const outOfServiceTaint = 'node.kubernetes.io/out-of-service'

const mayStillRunPods = (node: Node | undefined): boolean =>
  node?.status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'Unknown' &&
  !node.spec?.taints?.some(({ key }) => key === outOfServiceTaint)

/**
 * A StatefulSet replaces a pod as soon as its object is gone, so a forced deletion on a silent node can start a second
 * instance. Controllers are exempt, because some fence the node first.
 */
const forcedDeletion: AdmissionPlugin = {
  name: 'ForcedPodDeletion',
  validate({ operation, definition, name, current, options, context, view }) {
    if (operation !== 'DELETE' || definition.resource !== 'pods' || definition.group !== '') return
    if ((options as { gracePeriodSeconds?: number } | undefined)?.gracePeriodSeconds !== 0) return
    if (context.user.name.startsWith('system:') && context.user.name !== 'system:admin') return
    const { metadata, spec, status } = current as unknown as Pod
    if (!spec?.nodeName || status?.phase === 'Succeeded' || status?.phase === 'Failed') return
    if (!metadata?.ownerReferences?.some(({ kind, controller }) => controller && kind === 'StatefulSet')) return
    if (!mayStillRunPods(view.get(nodes, '', spec.nodeName)?.object as Node | undefined)) return
    throw forbidden(
      definition,
      name,
      `the node ${spec.nodeName} does not respond, so this pod may keep running beside its replacement: if the server is off, run kubectl taint node ${spec.nodeName} ${outOfServiceTaint}:NoExecute, and remove that taint when it returns`,
    )
  },
}

export const admissionPlugins = (): AdmissionPlugin[] => [forcedDeletion]
