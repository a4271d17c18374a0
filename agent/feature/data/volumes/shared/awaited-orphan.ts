import type { KubernetesObject } from '../../../../../api/object/object.ts'

/** On a PVC that waits for data which a restored cluster has forgotten: `folder/NODE/NAME` or `image/NODE/NAME`. */
export const awaitsOrphanAnnotation = 'skein.local/awaits-orphan'

export interface Orphan {
  kind: 'folder' | 'image'
  node: string
  name: string
}

/** Undefined unless the PVC is waiting. A tenant can write the annotation, so it grants nothing, and only plain names pass. */
export function awaitedOrphan({ metadata }: KubernetesObject): Orphan | undefined {
  const { annotations = {} } = metadata ?? {}
  const found = /^(folder|image)\/(\w[\w.-]*)\/(\w[\w.-]*)$/.exec(annotations[awaitsOrphanAnnotation] ?? '')
  if (!found || 'pv.kubernetes.io/bind-completed' in annotations) return undefined
  return { kind: found[1] as Orphan['kind'], node: found[2]!, name: found[3]! }
}
