import type { Pod, PodTemplateSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { type ApiObject, controllerReference, maxNameLength, nameOf, namespaceOf } from './meta.ts'
import type { ResourceRef } from './types.ts'

/**
 * Builds a controller's pod from a template; without `name` the server generates one.
 * Source: pkg/controller/controller_utils.go, GetPodFromTemplate and getPodsPrefix.
 */
export function podFromTemplate(template: PodTemplateSpec, ref: ResourceRef, owner: ApiObject, name?: string): Pod {
  const { labels, annotations, finalizers } = template.metadata ?? {}
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      generateName: nameOf(owner).length < maxNameLength ? `${nameOf(owner)}-` : nameOf(owner),
      namespace: namespaceOf(owner),
      labels: { ...labels },
      annotations: { ...annotations },
      finalizers: finalizers && [...finalizers],
      ownerReferences: [controllerReference(ref, owner)],
    },
    spec: structuredClone(template.spec),
  }
}
