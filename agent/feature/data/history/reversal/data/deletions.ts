import { type ApiObject, valueAt } from '../../../../../../api/object/object.ts'
import { keyOf, living, nameOf, type Owner } from '../../model/stored-object.ts'
import { type ClusterState, claims, definitions } from './cluster-state.ts'
import { expiry, hasOrdinal, podReplacement, scaledAway, setsOfClaim } from './workloads.ts'

/** The keys of the objects whose state leads to a deletion. Undefined: the object stays. */
export type Causes = readonly string[] | undefined

/** An object at the end of a longer chain of owners counts as deleted, which is the safe answer. */
const maxOwnerDepth = 100

/** Predicts which objects the built-in controllers will delete in a state. Pure. */
export class Deletions {
  readonly #known = new Map<string, Causes>()
  #depth = 0

  constructor(private readonly state: ClusterState) {}

  /** Why the object is gone or will be deleted. With a `uid`, another object of the same name does not count as it. */
  of(key: string, uid?: string): Causes {
    const object = this.state.get(key)
    if (object === undefined || (uid !== undefined && uid !== object.metadata.uid)) return [key]
    if (this.#known.has(key)) return this.#known.get(key)
    if (this.#depth >= maxOwnerDepth) return [key]
    // Objects that own each other keep each other alive.
    this.#known.set(key, undefined)
    this.#depth++
    const causes = this.#causesOf(key, object)
    this.#depth--
    this.#known.set(key, causes && [...new Set([key, ...causes])])
    return this.#known.get(key)
  }

  /** The keys of an object's owners, of their owners, and so on. */
  ancestorsOf(key: string): Set<string> {
    const keys = new Set([key])
    for (const next of keys) {
      const { namespace = '', ownerReferences = [] } = this.state.get(next)?.metadata ?? {}
      for (const owner of ownerReferences) keys.add(this.state.keyOfOwner(namespace, owner) ?? key)
    }
    keys.delete(key)
    return keys
  }

  /** All causes and not only the first, so that a restore knows every deletion that it has to leave out. */
  #causesOf(key: string, object: ApiObject): Causes {
    const { resource, namespace, name } = nameOf(key)!
    const { ownerReferences = [] } = object.metadata
    const containers = [keyOf('namespaces', '', namespace), keyOf(definitions, '', resource)]
    const found = [
      living(object) ? undefined : [],
      ...containers.map((container) => this.state.get(container) && this.of(container)),
      ownerReferences.length > 0 ? this.#allGone(namespace, ownerReferences) : undefined,
      resource === claims ? this.#byRetentionPolicy(namespace, name, ownerReferences) : undefined,
      resource === 'pods' ? podReplacement(this.state, { key, object }, this.ancestorsOf(key)) : undefined,
      ['jobs.batch', 'replicasets.apps'].includes(resource)
        ? expiry(this.state, key, this.ancestorsOf(key))
        : undefined,
    ].filter((causes) => causes !== undefined)
    return found.length > 0 ? found.flat() : undefined
  }

  /** The garbage collector deletes an object when none of its owners is left. */
  #allGone(namespace: string, owners: readonly Owner[]): Causes {
    const causes: string[] = []
    for (const owner of owners) {
      const key = this.state.keyOfOwner(namespace, owner)
      // The collector leaves an object alone when the kind of its owner is not served.
      if (key === undefined) return undefined
      const present = this.state.get(key)
      const gone = present?.metadata.uid === owner.uid && isOrphaning(present) ? undefined : this.of(key, owner.uid)
      if (gone === undefined) return undefined
      causes.push(...gone)
    }
    return causes
  }

  /** A StatefulSet makes itself, or a pod that it scales away, the owner of a PVC. It may not have done so yet. */
  #byRetentionPolicy(namespace: string, claimName: string, owners: readonly Owner[]): Causes {
    for (const found of setsOfClaim(this.state, namespace, claimName)) {
      const { key, object: set, ordinal } = found
      const deletes = (when: string) => valueAt(set.spec, ['persistentVolumeClaimRetentionPolicy', when]) === 'Delete'
      const withSet = deletes('whenDeleted') && hasOrdinal(set, ordinal) && !isOrphaning(set) ? this.of(key) : undefined
      const causes = withSet ?? (deletes('whenScaled') ? scaledAway(this.state, found) : undefined)
      const isReplaced = ({ uid, kind, name }: Owner) =>
        uid === set.metadata.uid || (kind === 'Pod' && name === `${set.metadata.name}-${ordinal}`)
      const others = owners.filter((owner) => !isReplaced(owner))
      const ofOthers = causes && this.#allGone(namespace, others)
      if (causes && ofOthers) return [...causes, ...ofOthers]
    }
    return undefined
  }
}

function isOrphaning(object: ApiObject): boolean {
  return !living(object) && (object.metadata.finalizers?.includes('orphan') ?? false)
}
