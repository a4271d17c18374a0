import { type Authorizer, notAllowed, privilegedGroup } from '../../../../../api/auth/authorizer.ts'
import type { Attributes } from '../../../../../api/object/access-attributes.ts'
import type { UserInfo } from '../../../../../api/object/user.ts'
import type { Revision, Store } from '../../../../../mesh/store/store.ts'
import { rootUserName } from '../../../../framework/author/command-author.ts'
import type { ObjectName } from '../shared/kinds.ts'
import { groupAndResource, keyOf, nameOf } from './stored-object.ts'

/** The user that is recorded for commands that root runs on a node. */
export const rootUser: UserInfo = { name: rootUserName, groups: [privilegedGroup, 'system:authenticated'] }

/** The message for a Secret that `mayOpen` refuses. */
export const closedSecret =
  'to see or restore earlier values of a Secret, you need a role with the verb "history" on secrets'

type Target = ObjectName & { subresource?: string }

/** What a user may see and change of the history, by their current roles. Valid for one request. */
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
   * Whether the user may see an object as it was at a revision. This needs `list`, since the history reveals names, or
   * `get` for a named object. A role in a namespace only applies back to that namespace's creation, because an earlier
   * namespace of the same name may have been another tenant's.
   */
  async mayRead(key: string, revision: Revision): Promise<boolean> {
    if (this.seesAll) return true
    const object = nameOf(key)
    return object !== undefined && (await this.#reachesBack(this.#named.has(key) ? 'get' : 'list', object, revision))
  }

  /**
   * Whether a readable object's old content may be shown, compared or restored. Secrets are rotated so that later
   * readers do not know the old values, so they need the separate verb `history`. Even a comparison would confirm a
   * guess.
   */
  async mayOpen(key: string, revision: Revision): Promise<boolean> {
    const object = nameOf(key)
    return object?.resource !== 'secrets' || (await this.#reachesBack('history', object, revision))
  }

  /** Whether the user may read the log of a pod or node that existed at this revision. */
  mayReadLog(key: string, revision: Revision): Promise<boolean> {
    return this.#reachesBack('get', { ...nameOf(key)!, subresource: 'log' }, revision)
  }

  async #reachesBack(verb: string, object: Target, revision: Revision): Promise<boolean> {
    if (this.may(verb, object, '')) return true
    if (!this.may(verb, object)) return false
    const namespace = await this.store.get(keyOf('namespaces', '', namespaceOf(object)))
    return namespace !== undefined && revision >= namespace.created
  }

  /**
   * Checks `get` for an object that the user named. It has two possible keys if its kind is gone. Throws ApiError 403.
   */
  name(keys: readonly string[]): void {
    this.require('get', nameOf(keys[0]!) ?? { resource: '*.*', namespace: '', name: '' })
    for (const key of keys) this.#named.add(key)
  }

  may(verb: string, object: Target, namespace?: string): boolean {
    return this.authorizer?.authorize(this.#attributes(verb, object, namespace)).allowed ?? true
  }

  /** Throws ApiError 403. */
  require(verb: string, object: ObjectName): void {
    if (!this.may(verb, object)) throw notAllowed(this.#attributes(verb, object))
  }

  #attributes(verb: string, object: Target, namespace = namespaceOf(object)): Attributes {
    const { name, subresource = '' } = object
    const what = { ...groupAndResource(object.resource), version: '', subresource, namespace, name }
    return { user: this.user, verb, isResource: true, path: '', ...what }
  }
}

/** For RBAC, a Namespace object is in its own namespace. */
const namespaceOf = ({ resource, namespace, name }: ObjectName) => (resource === 'namespaces' ? name : namespace)
