import type { KubernetesObject } from '../../../api/object/object.ts'
import { boundSiteLabel, boundSiteOf } from '../../../api/object/site.ts'

/**
 * The only site in which the Service's outside addresses exist, if there is one. Other sites may use the same addresses. The
 * ingress proxy's Services are in kube-system, and name their site themselves.
 */
export function serviceSiteOf(
  { metadata }: KubernetesObject,
  namespaceNamed: (name: string) => KubernetesObject | undefined,
): string | undefined {
  const { namespace = '', labels } = metadata ?? {}
  return namespace === 'kube-system' ? labels?.[boundSiteLabel] : boundSiteOf(namespaceNamed(namespace))
}
