import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import { configmaps, secrets } from '../../../api/schema/generated/resources.ts'
import type { PodSpec } from '../../../api/schema/generated/types/core-v1.ts'

/** The ConfigMaps and Secrets without which a pod cannot start. */
export function requiredObjects({ volumes = [], initContainers = [], containers }: PodSpec): [ResourceRef, string][] {
  const required = new Map<string, [ResourceRef, string]>()
  const add = (ref: ResourceRef, { name, optional }: { name?: string; optional?: boolean } = {}): void => {
    if (name && !optional && !name.includes('/')) required.set(`${ref.kind} ${name}`, [ref, name])
  }
  for (const { configMap, secret, projected } of volumes) {
    for (const source of [
      { configMap, secret: { ...secret, name: secret?.secretName } },
      ...(projected?.sources ?? []),
    ]) {
      add(configmaps, source.configMap)
      add(secrets, source.secret)
    }
  }
  for (const { env = [], envFrom = [] } of [...initContainers, ...containers]) {
    const keys = env.map(({ valueFrom }) => ({
      configMapRef: valueFrom?.configMapKeyRef,
      secretRef: valueFrom?.secretKeyRef,
    }))
    for (const { configMapRef, secretRef } of [...envFrom, ...keys]) {
      add(configmaps, configMapRef)
      add(secrets, secretRef)
    }
  }
  return [...required.values()]
}
