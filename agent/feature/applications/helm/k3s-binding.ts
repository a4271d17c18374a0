import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ClusterRoleBinding } from '../../../../api/schema/generated/types/rbac-v1.ts'

/**
 * The HelmChart, as NAMESPACE/NAME, for which k3s created a ClusterRoleBinding. The binding's name is ambiguous, because
 * namespaces and names may contain hyphens.
 */
export function chartOfK3sBinding(binding: KubernetesObject): string | undefined {
  const { metadata, subjects } = binding as ClusterRoleBinding
  if (metadata?.annotations?.['objectset.rio.cattle.io/owner-gvk'] !== 'helm.cattle.io/v1, Kind=HelmChart')
    return undefined
  const account = subjects?.[0]
  return account && `${account.namespace}/${account.name.replace(/^helm-/, '')}`
}
