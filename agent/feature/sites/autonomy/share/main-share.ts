import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { ApiObject, KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { isAutonomous } from '../../../../../api/object/site.ts'
import { storedBytes } from '../../../../../api/resource/cache/item.ts'
import { objectKey, parseKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { deployments, namespaces, pods, replicasets } from '../../../../../api/schema/generated/resources.ts'
import { replicasOf } from '../../../../control/controller/deployment/replica-sets.ts'
import { unboundReplicasAnnotation } from '../../../../control/controller/deployment/unbound-replicas.ts'
import { controllerOf, nameOf, namespaceOf, uidOf, withMetadata } from '../../../../control/object/meta.ts'
import { isActive } from '../../../../control/object/pod.ts'

type State = Map<string, Uint8Array>

/**
 * Prepares a state of main as the base of a branch. Main goes on creating and binding the pods that a Deployment lacks, so the
 * branch must not: each ReplicaSet is sized to its bound pods, and the Namespace notes the remaining replicas.
 */
export function reserveMainShare(state: State): void {
  const autonomous = objectsOf(state, namespaces, new Set([''])).filter(isAutonomous)
  const names = new Set(autonomous.map(nameOf))
  /** Bound active pods, by the uid of their ReplicaSet and of their Deployment. */
  const bound = new Map<string, number>()
  const addToOwner = (object: KubernetesObject, count: number) => {
    const uid = controllerOf(object)?.uid
    if (uid) bound.set(uid, (bound.get(uid) ?? 0) + count)
  }
  for (const pod of objectsOf(state, pods, names)) if (pod.spec?.nodeName && isActive(pod)) addToOwner(pod, 1)
  for (const rs of objectsOf(state, replicasets, names)) {
    if (controllerOf(rs)?.kind !== 'Deployment') continue
    const replicas = bound.get(uidOf(rs)) ?? 0
    addToOwner(rs, replicas)
    if (replicas !== replicasOf(rs)) put(state, replicasets, { ...rs, spec: { ...rs.spec!, replicas } })
  }
  const byNamespace = Map.groupBy(objectsOf(state, deployments, names), namespaceOf)
  for (const namespace of autonomous) {
    const unbound = (byNamespace.get(nameOf(namespace)) ?? [])
      .map((deployment) => [uidOf(deployment), replicasOf(deployment) - (bound.get(uidOf(deployment)) ?? 0)] as const)
      .filter(([, count]) => count !== 0)
      .sort()
    const before = namespace.metadata?.annotations
    // A value that a user has written on main is overwritten.
    if (unbound.length === 0 && before?.[unboundReplicasAnnotation] === undefined) continue
    const annotations = { ...before, [unboundReplicasAnnotation]: JSON.stringify(Object.fromEntries(unbound)) }
    put(state, namespaces, withMetadata(namespace, { annotations }))
  }
}

const decoder = new TextDecoder()

function objectsOf<T extends KubernetesObject>(state: State, ref: ResourceRef<T>, within: ReadonlySet<string>): T[] {
  const prefix = resourcePrefix(ref)
  const objects: T[] = []
  for (const [key, value] of state) {
    if (key.startsWith(prefix) && within.has(parseKey(key)!.namespace))
      objects.push(parseExactJson(decoder.decode(value)) as T)
  }
  return objects
}

function put<T extends KubernetesObject>(state: State, ref: ResourceRef<T>, object: T): void {
  state.set(objectKey(ref, namespaceOf(object), nameOf(object)), storedBytes(object as unknown as ApiObject))
}
