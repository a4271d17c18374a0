/** Reads this node's own copy of the objects, or the branch of a cut-off site, with the user's permissions. */
import type { ServerStatus } from '../../../../../api/object/health/server-state.ts'
import type { ApiObject, KubernetesObject } from '../../../../../api/object/object.ts'
import { isPinnedTo } from '../../../../../api/object/pinned-volume.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { verdictOf } from '../../../../../api/object/site.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { nodes, persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { Node, PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nodeDetailsCall } from '../../../../cluster/rpc.ts'
import { withOwnRecord } from '../../../../control/volume-state/copies.ts'
import type { QueryContext } from '../model/query-context.ts'
import { controllerOf, groupAndResource, keyOfOwner, nameOf } from '../model/stored-object.ts'
import { maxOwnerDepth } from './bound-pods.ts'
import type { ObjectFacts } from './state/facts.ts'

export function objectIn(view: ClusterView, key: string | undefined): ApiObject | undefined {
  const found = key === undefined ? undefined : nameOf(key)
  return found && view.get(groupAndResource(found.resource), found.namespace, found.name)?.object
}

export async function objectFacts(
  { registry, rights, node }: QueryContext,
  view: ClusterView,
  namespace: string,
): Promise<ObjectFacts> {
  const details = await node?.admin.call(nodeDetailsCall)
  const scopeOf = (ref: ResourceRef): string => (ref.namespaced ? namespace : '')
  const may = (verb: string, ref: ResourceRef, name = ''): boolean =>
    rights.may(verb, {
      resource: ref.group ? `${ref.resource}.${ref.group}` : ref.resource,
      namespace: scopeOf(ref),
      name,
    })
  const read = <T extends KubernetesObject>(ref: ResourceRef<T>, name: string): T | undefined =>
    view.get(ref, scopeOf(ref), name)?.object as T | undefined
  const lists = new Map<ResourceRef, unknown>()
  return {
    nowMs: view.nowMs,
    nodeCidr: node?.nodeCidr,
    get: (ref, name) => (may('get', ref, name) || may('list', ref) ? read(ref, name) : 'hidden'),
    list<T extends KubernetesObject>(ref: ResourceRef<T>): T[] | undefined {
      if (ref.namespaced && !namespace) return []
      if (!lists.has(ref)) lists.set(ref, may('list', ref) ? view.list(ref, scopeOf(ref) || undefined) : undefined)
      return lists.get(ref) as T[] | undefined
    },
    isControlledBy(object, owner) {
      let reference = controllerOf(object as ApiObject)
      for (let depth = 0; reference && depth < maxOwnerDepth; depth++) {
        if (reference.uid === owner.metadata!.uid) return true
        reference = controllerOf(objectIn(view, keyOfOwner(registry, namespace, reference)))
      }
      return false
    },
    volumeOf({ metadata, spec, status }) {
      // As in a VolumeReport. An unbound PVC can name any volume, also that of another namespace.
      if (!may('list', persistentvolumeclaims)) return undefined
      const name = (status?.phase === 'Bound' && spec?.volumeName) || `pvc-${metadata!.uid}`
      const volume = read<ReplicatedVolume>(replicatedVolumes, name)
      const stored = read<PersistentVolume>(persistentvolumes, name)
      if ((stored?.spec?.claimRef ?? volume?.spec.claim)?.namespace !== namespace) return undefined
      if (volume?.status) {
        const replicated = (node?.siteLogs ? withOwnRecord(volume, node.siteLogs) : volume).status
        return { name, primary: replicated.primary, replicated, isShared: !!volume.spec.share }
      }
      const primary = stored && view.list(nodes).find((one) => isPinnedTo(stored, one.metadata.name!))?.metadata.name
      return primary ? { name, primary } : undefined
    },
    server: (name) => details?.find((one) => one.name === name)?.status ?? statusOfNonMember(read<Node>(nodes, name)),
  }
}

/** Cluster health knows only members. A Node may also belong to a plain kubelet. */
function statusOfNonMember(node: Node | undefined): ServerStatus {
  if (!node) return { state: 'unknown', evidence: 'its Node does not exist' }
  const { status = 'Unknown', lastTransitionTime: since } =
    node.status?.conditions?.find(({ type }) => type === 'Ready') ?? {}
  const state = verdictOf(node) ?? (status === 'Unknown' ? 'unknown' : 'up')
  return { state, since, evidence: `its Ready condition is ${status}` }
}
