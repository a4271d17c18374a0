import type { Revision } from '../../../mesh/store/store.ts'
import type { ResourceCache } from '../cache/cache.ts'
import { resourcePrefix } from '../cache/key.ts'
import type { ItemFilter } from '../selection/filter.ts'

/**
 * Whether who may see this now may see what was there at a revision. Not when the namespace has been made anew since, and
 * not secrets, when somebody was let in since: those that were changed for that reason are still in the past.
 */
export function mayReadPast(cache: ResourceCache, filter: ItemFilter, since: Revision): boolean {
  if (SameNamespace.of(cache, filter, since)?.holds === false) return false
  return cache.prefix !== secretsPrefix || !wereRightsGiven(cache, filter.namespace, since)
}

const secretsPrefix = resourcePrefix({ group: '', resource: 'secrets' })
const ofCluster = ['clusterroles', 'clusterrolebindings']
const ofNamespace = ['roles', 'rolebindings']

/** True also when too much happened since to tell. */
function wereRightsGiven(cache: ResourceCache, namespace: string, since: Revision): boolean {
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
 * Whether a name still means the namespace that it meant at a revision. Deleted and made again it may be somebody
 * else's, who must not see what was there before; nor may a watch of before see what is there now.
 */
export class SameNamespace {
  #namespaces: ResourceCache
  #key: string
  #sequence: number
  #isGone = false
  #holds: boolean

  /** Of what is asked of a resource; undefined for all namespaces. `since` absent: from now on. */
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

  /** False also when too much happened since to tell. */
  get holds(): boolean {
    this.catchUp()
    return this.#holds
  }

  /** Reads what has happened to namespaces, before that is forgotten. */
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
