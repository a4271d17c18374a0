import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { isStatic } from './static-pod.ts'

const criticalPriority = 2_000_000_000

/**
 * Whether a pod is static or has a system-critical priority. Annotations are not trusted, because any pod author can
 * set them. Upstream: IsCriticalPod.
 */
export const isCritical = (pod: Pod): boolean => isStatic(pod) || (pod.spec?.priority ?? 0) >= criticalPriority
