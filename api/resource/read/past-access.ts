import type { Revision } from '../../../mesh/store/store.ts'
import type { ResourceCache } from '../cache/cache.ts'
import { resourcePrefix } from '../cache/key.ts'
import type { ItemFilter } from '../selection/filter.ts'

/**
 * Whether a user who may read these objects now may also read them at a past revision. False if the namespace was
 * recreated since. For Secrets it is also false if roles or bindings were added or changed since, because a Secret that
 * was rotated for that reason still has its old value in the past.
 */
export function mayReadPast(cache: ResourceCache, filter: ItemFilter, since: Revision): boolean {
  if (SameNamespace.of(cache, filter, since)?.holds === false) return false
  return cache.prefix !== secretsPrefix || !werePermissionsGranted(cache, filter.namespace, since)
}

const secretsPrefix = resourcePrefix({ group: '', resource: 'secrets' })
const ofCluster = ['clusterroles', 'clusterrolebindings']
const ofNamespace = ['roles', 'rolebindings']

/** Also true if the events since that revision are no longer available. */
function werePermissionsGranted(cache: ResourceCache, namespace: string, since: Revision): boolean {
  return [...ofCluster, ...(namespace === '' ? [] : ofNamespace)].some((resource) => {
    const { ring, prefix } = cache.beside('rbac.authorization.k8s.io', resource)
    const own = ofNamespace.includes(resource) ? `${prefix}${namespace}/` : prefix
    const from = ring.sequenceAfter(since)
    if (from === undefined) return true
    for (let at = from; at < ring.end; at++) {
      const { type, item } = ring.at(at)!
      if (type !== 'DELETED' && item.key.startsWith(own)) return true
    }
    return false
  })
}

/**
 * Tracks whether a namespace is still the one that had its name at a revision. A recreated namespace may belong to
 * someone else, who must not see the old contents, and an old watch must not see the new contents.
 */
export class SameNamespace {
  #namespaces: ResourceCache
  #key: string
  #sequence: number
  #isGone = false
  #holds: boolean

  /**
   * The tracker for a request's namespace, or undefined for a request across all namespaces. `since` defaults to now.
   */
  static of(cache: ResourceCache, { namespace, name }: ItemFilter, since?: Revision): SameNamespace | undefined {
    const namespaces = cache.beside('', 'namespaces')
    const asked = namespace || (cache === namespaces ? name : '')
    return asked ? new SameNamespace(namespaces, asked, since) : undefined
  }

  private constructor(namespaces: ResourceCache, namespace: string, since: Revision | undefined) {
    const { ring } = namespaces
    const sequence = since === undefined ? ring.end : ring.sequenceAfter(since)
    this.#namespaces = namespaces
    this.#key = namespaces.prefix + namespace
    this.#sequence = sequence ?? 0
    this.#holds = sequence !== undefined
  }

  /** Also false if the events since that revision are no longer available. */
  get holds(): boolean {
    this.catchUp()
    return this.#holds
  }

  /** Reads new namespace events before they drop out of the ring buffer. */
  catchUp(): void {
    const { ring } = this.#namespaces
    if (!ring.has(this.#sequence)) this.#holds = false
    for (; this.#holds && this.#sequence < ring.end; this.#sequence++) {
      const { type, item } = ring.at(this.#sequence)!
      if (item.key !== this.#key) continue
      if (type === 'DELETED') this.#isGone = true
      else if (this.#isGone) this.#holds = false
    }
  }
}
