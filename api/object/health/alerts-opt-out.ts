import type { KubernetesObject } from '../object.ts'

export const alertsAnnotation = 'skein.local/alerts'

/** Whether one of these objects has opted out of alerts or is being deleted. */
export function isMuted(...objects: (KubernetesObject | undefined)[]): boolean {
  return objects.some(
    (one) => one?.metadata?.deletionTimestamp || one?.metadata?.annotations?.[alertsAnnotation] === 'false',
  )
}
