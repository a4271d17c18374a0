import type { EdgeConfigMaps } from '../../object/edge-node.ts'
import { provisionsFolders } from '../../object/local-path.ts'
import type { ApiObject, KubernetesObject } from '../../object/object.ts'
import type { ClusterView } from '../../resource/definition.ts'
import { persistentvolumeclaims, persistentvolumes, pods } from '../../schema/generated/resources.ts'
import type { PersistentVolume, Pod } from '../../schema/generated/types/core-v1.ts'
import { hasFinished, isMirrorPod, localPathNodes, podReferences, volumeSecrets } from './references.ts'

/** Pods may refer to any text, so the name comes last. The other parts contain no spaces. */
const edge = (node: string, resource: string, namespace = '', name = '') => `${node} ${resource} ${namespace} ${name}`
/** A resource name for the Secrets of pods that have not finished. */
const activeSecrets = 'active-secrets'

/** What a pod allows its node to read. A node writes mirror pods itself, so they allow nothing. */
export function podEdges(object: ApiObject): string[] {
  const pod = object as unknown as Pod
  const node = pod.spec?.nodeName
  if (!node || isMirrorPod(pod)) return []
  const isActive = !hasFinished(pod)
  return podReferences(pod).flatMap(([resource, name]) =>
    (resource === 'secrets' && isActive ? [resource, activeSecrets] : [resource]).map((one) =>
      edge(node, one, object.metadata.namespace, name),
    ),
  )
}

function volumeEdges(object: ApiObject): string[] {
  const volume = object as PersistentVolume
  const { namespace, name } = volume.spec?.claimRef ?? {}
  return [...volumeSecrets(volume), ...localPathNodes(volume).map((node) => edge(node, 'claim', namespace, name))]
}

/** The node that must provision a local-path volume for this PVC. */
export function provisioningNode(claim: KubernetesObject | undefined): string | undefined {
  const annotations = claim?.metadata?.annotations ?? {}
  if (!provisionsFolders(annotations['volume.kubernetes.io/storage-provisioner'])) return undefined
  return annotations['volume.kubernetes.io/selected-node']
}

/** The objects that are related to one node. The cache builds its indexes at first use and keeps them current. */
export class NodeGraph {
  constructor(
    readonly view: ClusterView,
    readonly node: string,
    readonly edgeConfigMaps?: EdgeConfigMaps,
  ) {}

  /** Whether a pod on the node refers to the object, which need not exist. */
  isReferenced(resource: string, namespace: string | undefined, name: string | undefined): boolean {
    return this.view.index(pods, podEdges).has(edge(this.node, resource, namespace, name))
  }

  usesVolume(name: string): boolean {
    return this.#isMounted(this.#volume(name))
  }

  /** With `active`, the references of pods that have succeeded or failed do not count. */
  usesSecret(namespace: string, name: string, which: 'all' | 'active'): boolean {
    if (this.isReferenced(which === 'all' ? 'secrets' : activeSecrets, namespace, name)) return true
    const key = `${namespace}/${name}`
    if (!this.view.index(persistentvolumes, volumeEdges).has(key)) return false
    const volumes = this.view.list(persistentvolumes) as PersistentVolume[]
    return volumes.some((volume) => this.#isMounted(volume) && volumeSecrets(volume).includes(key))
  }

  /** Whether the node stores this local-path volume. */
  storesVolume(name: string): boolean {
    return localPathNodes(this.#volume(name)).includes(this.node)
  }

  /** Whether the node stores the local-path volume of this PVC, or must provision it. */
  storesClaim(namespace: string, name: string): boolean {
    if (this.view.index(persistentvolumes, volumeEdges).has(edge(this.node, 'claim', namespace, name))) return true
    return provisioningNode(this.view.get(persistentvolumeclaims, namespace, name)?.object) === this.node
  }

  #volume(name: string): PersistentVolume {
    return (this.view.get(persistentvolumes, '', name)?.object ?? {}) as PersistentVolume
  }

  #isMounted({ spec }: PersistentVolume): boolean {
    return this.isReferenced('persistentvolumeclaims', spec?.claimRef?.namespace, spec?.claimRef?.name)
  }
}
