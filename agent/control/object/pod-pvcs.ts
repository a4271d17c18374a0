import type { PersistentVolumeClaim, Pod, Volume } from '../../../api/schema/generated/types/core-v1.ts'
import { isControlledBy, nameOf, namespaceOf } from './meta.ts'

/** The name of the PVC behind a pod's volume, if there is one. Source: k8s.io/component-helpers/storage/ephemeral. */
export function claimNameOf(pod: Pod, { name, persistentVolumeClaim, ephemeral }: Volume): string | undefined {
  if (persistentVolumeClaim) return persistentVolumeClaim.claimName
  return ephemeral ? `${nameOf(pod)}-${name}` : undefined
}

/** The names of all PVCs that the pod uses. */
export function claimNamesOf(pod: Pod): string[] {
  return (pod.spec?.volumes ?? []).flatMap((volume) => claimNameOf(pod, volume) ?? [])
}

/** Why a PVC with the right name does not belong to this pod's ephemeral volume; undefined if it does. */
export function ephemeralOwnerError(pod: Pod, claim: PersistentVolumeClaim): string | undefined {
  if (isControlledBy(claim, pod)) return undefined
  const [namespace, name] = [namespaceOf(claim), nameOf(claim)]
  return `PVC ${namespace}/${name} was not created for pod ${namespaceOf(pod)}/${nameOf(pod)} (pod is not owner)`
}
