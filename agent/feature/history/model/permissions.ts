import { type Authorizer, notAllowed, privilegedGroup } from '../../../../api/auth/authorizer.ts'
import type { Attributes } from '../../../../api/object/access-attributes.ts'
import type { UserInfo } from '../../../../api/object/user.ts'
import type { Revision, Store } from '../../../../mesh/store/store.ts'
import type { ObjectName } from '../shared/kinds.ts'
import { groupAndResource, keyOf, nameOf } from './stored-object.ts'

/** The author of what root of a node's machine does by a command. */
export const rootUser: UserInfo = { name: 'skein:root', groups: [privilegedGroup, 'system:authenticated'] }

/** Told where `mayOpen` says no. */
export const closedSecret = 'to see or bring back what a Secret was, you need a role with the verb "history" on secrets'

/** What somebody may see of the past, and change, by the roles that they have now. For one request. */
export class Permissions {
  readonly seesAll: boolean
  readonly #named = new Set<string>()

  /** Without an authorizer everything is allowed. */
  constructor(
    readonly user: UserInfo,
    private readonly store: Pick<Store, 'get'>,
    private readonly authorizer?: Authorizer,
  ) {
    this.seesAll = this.may('list', { resource: '*.*', namespace: '', name: '' })
  }

  /**
   * Whether an object may be seen as it was at a revision. That takes `list`, since the history tells names; of one that was
   * named, `get`. A role in a namespace reaches back to when that was made: one of the same name before it may have been
   * another tenant's.
   */
  async mayRead(key: string, revision: Revision): Promise<boolean> {
    if (this.seesAll) return true
    const object = nameOf(key)
    return object !== undefined && (await this.#reachesBack(this.#named.has(key) ? 'get' : 'list', object, revision))
  }

  /**
   * Of one that may be read: whether its content of then may be shown, compared, or brought back. Secrets are replaced so that
   * who is let in later does not know them: that takes a verb of its own. Even a comparison would confirm a guess.
   */
  async mayOpen(key: string, revision: Revision): Promise<boolean> {
    const object = nameOf(key)
    return object?.resource !== 'secrets' || (await this.#reachesBack('history', object, revision))
  }

  async #reachesBack(verb: string, object: ObjectName, revision: Revision): Promise<boolean> {
    if (this.may(verb, object, '')) return true
    if (!this.may(verb, object)) return false
    const namespace = await this.store.get(keyOf('namespaces', '', namespaceOf(object)))
    return namespace !== undefined && revision >= namespace.created
  }

  /** An object is asked for by its name; of a kind that is gone it may have either of two keys. Throws ApiError 403. */
  name(keys: readonly string[]): void {
    this.require('get', nameOf(keys[0]!) ?? { resource: '*.*', namespace: '', name: '' })
    for (const key of keys) this.#named.add(key)
  }

  may(verb: string, object: ObjectName, namespace?: string): boolean {
    return this.authorizer?.authorize(this.#attributes(verb, object, namespace)).allowed ?? true
  }

  /** Throws ApiError 403. */
  require(verb: string, object: ObjectName): void {
    if (!this.may(verb, object)) throw notAllowed(this.#attributes(verb, object))
  }

  #attributes(verb: string, object: ObjectName, namespace = namespaceOf(object)): Attributes {
    const what = { ...groupAndResource(object.resource), version: '', subresource: '', namespace, name: object.name }
    return { user: this.user, verb, isResource: true, path: '', ...what }
  }
}

/** To roles a namespace is in itself. */
const namespaceOf = ({ resource, namespace, name }: ObjectName) => (resource === 'namespaces' ? name : namespace)
