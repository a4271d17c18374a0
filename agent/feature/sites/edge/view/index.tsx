import {
  edgeLabel,
  ingressNamespacesAnnotation,
  mirrorNamespacesAnnotation,
} from '../../../../../api/object/edge-node.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { Facts, type FeatureView, type Subject } from '../../../operations/dashboard/browser/view-api.ts'

function Access({ object }: Subject) {
  const { metadata, spec } = object as unknown as Node
  const isTainted = spec?.taints?.some(({ key }) => key === edgeLabel)
  return (
    <>
      <p>
        This edge node has no cluster keys and no vote. Run skein edge secrets to list the Secrets that it can read.
      </p>
      <Facts
        facts={[
          [
            'Pods',
            isTainted
              ? `Only pods that tolerate ${edgeLabel}, as those of protected namespaces do`
              : 'Any pod, because its taint was removed',
          ],
          [
            'Ingresses and TLS keys',
            ['Protected namespaces of its site', metadata?.annotations?.[ingressNamespacesAnnotation]]
              .filter(Boolean)
              .join(', '),
          ],
          ['Mirror pods', metadata?.annotations?.[mirrorNamespacesAnnotation] || 'No namespace'],
        ]}
      />
    </>
  )
}

export const view: FeatureView = {
  objectTab: {
    title: 'Edge access',
    Component: Access,
    appliesTo: ({ kind, object }) => kind.id === 'nodes' && object.metadata?.labels?.[edgeLabel] === 'true',
  },
}
