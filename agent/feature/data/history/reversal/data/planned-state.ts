import type { ApiObject } from '../../../../../../api/object/object.ts'
import type { Registry } from '../../../../../../api/resource/registry.ts'
import { keyOf, keyOfOwner, nameOf, presentObject } from '../../model/stored-object.ts'
import type { Step } from '../plan/plan.ts'
import type { ClusterState, Entry } from './cluster-state.ts'

const finalizersMark = Buffer.from('"finalizers":[')

/** The cluster as this node has it, with the steps written. Valid until the next `await`. */
export function plannedState(registry: Registry, steps: readonly Step[]): ClusterState {
  const created = new Set(steps.flatMap(({ now, wanted }) => (now ? [] : wanted!.metadata.uid!)))
  const objects = new Map(steps.map((step) => [step.key, writtenObject(step, created)]))
  const written = [...objects].map(([key, object]) => ({ key, object }))
  const writtenByResource = Map.groupBy(written, ({ key }) => nameOf(key)!.resource)
  const isUntouched = ({ key }: { key: string }) => !objects.has(key)
  const lists = new Map<string, Entry[]>()
  return {
    written: new Map(steps.map(({ key, now }) => [key, now])),
    get: (key) => objects.get(key) ?? presentObject(registry, key),
    keyOfOwner: (namespace, owner) => keyOfOwner(registry, namespace, owner),
    list(resource, namespace = '') {
      const id = keyOf(resource, namespace, '')
      if (!lists.has(id)) {
        const stored = registry.cache.of(keyOf(resource, '', '')).list(namespace)
        const planned = (writtenByResource.get(resource) ?? []).filter(({ key }) => key.startsWith(id))
        lists.set(id, [...stored.filter(isUntouched).map(({ key, object }) => ({ key, object })), ...planned])
      }
      return lists.get(id)!
    },
    withFinalizers() {
      const caches = new Set(registry.resources.flatMap((one) => (one.storage ? [registry.cacheOf(one)] : [])))
      // Searching the stored bytes spares parsing every object of the cluster.
      const stored = [...caches].flatMap((cache) => [...cache.values()].filter((item) => item.mentions(finalizersMark)))
      return [...stored.filter(isUntouched), ...written]
    },
  }
}

/** `created`: the former uids of the objects that come back. Each gets a new uid, which only the plan's objects refer to. */
function writtenObject({ now, wanted }: Step, created: ReadonlySet<string>): ApiObject {
  if (wanted === undefined) {
    // Deleting in the background removes the finalizer `orphan`.
    const finalizers = now!.metadata.finalizers?.filter((name) => name !== 'orphan')
    return { ...now!, metadata: { ...now!.metadata, finalizers, deletionTimestamp: 'planned' } }
  }
  const renewed = (uid: string) => `new ${uid}`
  const held = new Set(now?.metadata.ownerReferences?.map(({ uid }) => uid))
  const ownerReferences = wanted.metadata.ownerReferences?.map((owner) =>
    created.has(owner.uid) && !held.has(owner.uid) ? { ...owner, uid: renewed(owner.uid) } : owner,
  )
  const uid = now ? now.metadata.uid : renewed(wanted.metadata.uid!)
  return { ...wanted, metadata: { ...wanted.metadata, uid, ownerReferences }, status: now?.status }
}
