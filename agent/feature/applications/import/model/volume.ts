import type { ApiObject } from '../../../../../api/object/object.ts'
import { at, type Item } from './item.ts'
import { hostnameLabel, nodesNamedIn } from './nodes.ts'

const provisionedBy = 'pv.kubernetes.io/provisioned-by'

/** A PV whose data is on a node's disk. */
export interface NodeVolume {
  name: string
  /** `NAMESPACE/NAME`, or empty. */
  claim: string
  path: string
  /** Undefined if the PV is not tied to one node. */
  node?: string
  /** A local-path volume is copied. A directory that an administrator has chosen is used in place. */
  isCopied: boolean
}

export function nodeVolumeOf({ type, object }: Item): NodeVolume | undefined {
  const path = at(object, 'spec.local.path') ?? at(object, 'spec.hostPath.path')
  if (type !== 'persistentvolumes' || !path) return undefined
  const nodes = nodesNamedIn(object.spec!.nodeAffinity)
  const node = nodes.length === 1 ? nodes[0] : undefined
  const claim = at<{ namespace: string; name: string }>(object, 'spec.claimRef')
  // Without a node, Rancher's provisioner has used a shared file system.
  const isCopied = node !== undefined && Boolean(object.metadata.annotations?.[provisionedBy]?.includes('local-path'))
  return { name: object.metadata.name!, claim: claim ? `${claim.namespace}/${claim.name}` : '', path, node, isCopied }
}

/** The PV for a copy, in the form that makes Skein's provisioner, trash and backups treat it as their own. */
export function copiedVolume(converted: ApiObject, source: ApiObject, node: string, path: string): ApiObject {
  const { metadata, spec } = converted
  const hostname = { key: hostnameLabel, operator: 'In', values: [node] }
  return {
    ...converted,
    metadata: {
      ...metadata,
      finalizers: undefined,
      annotations: { ...metadata.annotations, [provisionedBy]: 'skein/local-path' },
    },
    spec: {
      ...spec,
      hostPath: undefined,
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [hostname] }] } },
      persistentVolumeReclaimPolicy: source.spec!.persistentVolumeReclaimPolicy,
    },
  }
}
