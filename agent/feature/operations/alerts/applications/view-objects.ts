/** The input of a diagnosis, from this node's copy of the state and without regard to permissions. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { isPinnedTo } from '../../../../../api/object/pinned-volume.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { nodes, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Objects } from './diagnosis/objects.ts'

export interface ClusterState {
  view: ClusterView
  nowMs: number
  nodeCidr?: string
  /** The active warnings of all nodes. Only they know how full a volume is. */
  warnings?: readonly Warning[]
}

export const isAboutFullness = ({ code }: Pick<Warning, 'code'>): boolean =>
  code === 'volume-nearly-full' || code === 'pvc-nearly-full'

export function objectsIn({ view, nowMs, nodeCidr, warnings = [] }: ClusterState, namespace: string): Objects {
  const get = <T extends KubernetesObject>(ref: ResourceRef<T>, name: string): T | undefined =>
    view.get(ref, ref.namespaced ? namespace : '', name)?.object as T | undefined
  const lists = new Map<ResourceRef, unknown>()
  return {
    nowMs,
    nodeCidr,
    get,
    list: <T extends KubernetesObject>(ref: ResourceRef<T>) =>
      lists.getOrInsertComputed(ref, () => view.list(ref, ref.namespaced ? namespace : undefined)) as T[],
    volumeOf({ spec, status }) {
      if (status?.phase !== 'Bound' || !spec?.volumeName) return undefined
      const volume = get<ReplicatedVolume>(replicatedVolumes, spec.volumeName)
      if (volume) return { primary: volume.status.primary, replicated: volume.status, isShared: !!volume.spec?.share }
      const stored = get<PersistentVolume>(persistentvolumes, spec.volumeName)
      const primary = stored && view.list(nodes).find((one) => isPinnedTo(stored, one.metadata.name!))?.metadata.name
      return primary ? { primary } : undefined
    },
    fullness({ metadata }) {
      const found = warnings.find((one) => isAboutFullness(one) && one.subject === `${namespace}/${metadata?.name}`)
      return found && { isFull: found.severity === 'critical', remedy: found.remedy }
    },
  }
}
