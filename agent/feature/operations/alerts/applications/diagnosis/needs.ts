/** The objects and keys that a pod needs, and lacks. */
import {
  configmaps,
  persistentvolumeclaims,
  persistentvolumes,
  secrets,
  storageclasses,
} from '../../../../../../api/schema/generated/resources.ts'
import type { ConfigMap, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { requiredObjects } from '../../../../../control/object/required-objects.ts'
import { containersOf } from './container.ts'
import { type Diagnosis, firstOf, inTemplate, type Objects, ownFault, readable, safe } from './objects.ts'

/** Provisioning normally takes seconds. */
const maxProvisioningMs = 45_000

export function unmetNeed(objects: Objects, pod: Pod): Diagnosis | undefined {
  const claims = claimNamesOf(pod)
  const required = [...requiredObjects(pod.spec!), ...claims.map((name) => [persistentvolumeclaims, name] as const)]
  const [ref, name] = required.find(([ref, name]) => !objects.get(ref, name)) ?? []
  if (!ref) return missingKey(objects, pod) ?? firstOf(claims, (name) => unusableClaim(objects, name))
  const called = `the ${ref === persistentvolumeclaims ? 'PVC' : ref.kind} ${safe(name)}`
  return ownFault(`${called} that it needs does not exist`, `create ${called}, or correct its name ${inTemplate(pod)}`)
}

interface KeyUse {
  name?: string
  key?: string
  items?: { key: string }[]
  optional?: boolean
}

function missingKey(objects: Objects, pod: Pod): Diagnosis | undefined {
  const env = containersOf(pod).flatMap(({ env = [] }) => env.flatMap(({ valueFrom }) => valueFrom ?? []))
  const uses: { configMap?: KeyUse; secret?: KeyUse }[] = [
    ...env.map((one) => ({ configMap: one.configMapKeyRef, secret: one.secretKeyRef })),
    ...(pod.spec!.volumes ?? []).flatMap(({ configMap, secret, projected }) => [
      { configMap, secret: secret && { ...secret, name: secret.secretName } },
      ...(projected?.sources ?? []),
    ]),
  ]
  return firstOf(uses, ({ configMap, secret }) => {
    const [ref, { name = '', key, items = [], optional } = {}] = secret ? [secrets, secret] : [configmaps, configMap]
    const found = name && !optional && readable<ConfigMap>(objects, ref as typeof configmaps, name)
    if (!found) return undefined
    const keys = key ? [key] : items.map((one) => one.key)
    const absent = keys.find((one) => !Object.hasOwn({ ...found.data, ...found.binaryData }, one))
    if (!absent) return undefined
    return ownFault(
      `the ${ref.kind} ${name} has no key ${safe(absent)}`,
      `add the key with kubectl edit ${ref.kind.toLowerCase()}/${name} -n ${pod.metadata!.namespace}, or correct its name ${inTemplate(pod)}`,
    )
  })
}

function unusableClaim(objects: Objects, name: string): Diagnosis | undefined {
  const claim = readable(objects, persistentvolumeclaims, name)
  if (!claim) return undefined
  const { namespace, deletionTimestamp, creationTimestamp, annotations = {} } = claim.metadata!
  const { storageClassName, volumeName } = claim.spec ?? {}
  const why = `see skein why pvc/${name} -n ${namespace}`
  if (deletionTimestamp) return ownFault(`its PVC ${name} is being deleted`, why)
  if (volumeName && !objects.get(persistentvolumes, volumeName))
    return ownFault(`the PersistentVolume ${safe(volumeName)} of its PVC ${name} does not exist`, why)
  if (claim.status?.phase === 'Bound') return undefined
  const recreate = 'create the PVC again with a StorageClass from kubectl get storageclass; it has no data yet'
  const storageClass = storageClassName ? objects.get(storageclasses, storageClassName) : undefined
  if (!volumeName && storageClassName && !storageClass)
    return ownFault(`the StorageClass ${storageClassName} of its PVC ${name} does not exist`, recreate)
  if (storageClass === 'hidden' || objects.nowMs - Date.parse(creationTimestamp!) < maxProvisioningMs) return undefined
  if (volumeName) return ownFault(`its PVC ${name} cannot bind the PersistentVolume ${safe(volumeName)}`, why)
  if (!storageClass) return ownFault(`its PVC ${name} has no StorageClass, and matches no PersistentVolume`, recreate)
  const waitsForPod = storageClass.volumeBindingMode === 'WaitForFirstConsumer'
  if (waitsForPod && !annotations['volume.kubernetes.io/selected-node']) return undefined
  return {
    because: `the provisioner ${safe(storageClass.provisioner)} has not created the volume of its PVC ${name}`,
    remedy: `read the events in kubectl describe pvc/${name} -n ${namespace}`,
  }
}
