import { boundSiteOf, siteLabel } from '../../../../api/object/site.ts'
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Namespace } from '../../../../api/schema/generated/types/core-v1.ts'
import { uidOf } from '../../object/meta.ts'

/**
 * On an autonomous Namespace of a branch: a JSON object with each Deployment's `replicas` minus its bound active pods in the
 * branch's base, by uid. Zeros are left out. The number is negative during a surge.
 */
export const unboundReplicasAnnotation = 'skein.local/unbound-replicas'

/** The replicas that main will place, so that the branch must not. Main cannot place pods that are confined to the branch's site. */
export function unboundReplicasOf(deployment: Deployment, namespace: Namespace | undefined, site: string): number {
  const text = namespace?.metadata?.annotations?.[unboundReplicasAnnotation] ?? '{}'
  const count = (JSON.parse(text) as Record<string, number>)[uidOf(deployment)] ?? 0
  const confinedTo = boundSiteOf(namespace) ?? deployment.spec?.template.spec?.nodeSelector?.[siteLabel]
  return confinedTo === site ? Math.min(count, 0) : count
}
