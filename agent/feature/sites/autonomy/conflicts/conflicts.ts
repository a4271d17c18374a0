import type { Authorizer } from '../../../../../api/auth/authorizer.ts'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { copyJson } from '../../../../../api/object/json-value.ts'
import type { ApiObject, KubernetesObject } from '../../../../../api/object/object.ts'
import type { UserInfo } from '../../../../../api/object/user.ts'
import type { WriteContext } from '../../../../../api/resource/definition.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { createObject, updateObject } from '../../../../../api/resource/write/write.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { parseApiVersion } from '../../../../../api/schema/resource.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { exportedObject, nameOf, Permissions, parsedDiff, rootUser, Staging } from '../../../data/history/index.ts'
import { withSiteChange } from '../merge/keep-site.ts'
import { conflictKeys, readConflict } from '../merge/stored-conflict.ts'
import { conflictPrefix, type StoredConflict } from '../shared/conflict.ts'
import {
  type Conflict,
  conflictApiVersion,
  conflictGroup,
  type ResolutionSpec,
  type ResolutionStatus,
  targetText,
} from '../shared/conflict-kind.ts'
import { parseConflict } from './conflict-index.ts'

/** A resolution is retried if the object's status changes while it is admitted. */
const maxAttempts = 10

type ResolveOptions = Pick<WriteContext, 'dryRun' | 'warn' | 'trailers' | 'annotate'>

/** The conflicts as one user may see and resolve them. Valid for one request. Its methods throw ApiError. */
export class Conflicts {
  readonly #registry: Registry
  readonly #permissions: Permissions

  /** Without a client, the user is root on this machine. */
  constructor(registry: Registry, client?: { user: UserInfo; authorizer: Authorizer }) {
    this.#registry = registry
    this.#permissions = new Permissions(client?.user ?? rootUser, registry.store, client?.authorizer)
  }

  /** Oldest first, which puts a ConfigMap or Secret before the Deployment that was held for it. */
  async list(): Promise<Conflict[]> {
    const { entries } = await this.#registry.store.list(conflictPrefix)
    return entries
      .toSorted((a, b) => a.created - b.created)
      .flatMap(({ value, revision }) => {
        const conflict = parseConflict(value)
        return this.#may('list', conflict) ? present(conflict, revision, () => undefined) : []
      })
  }

  async get(name: string): Promise<Conflict> {
    const { conflict, revision } = await this.#read(name)
    const { key, current } = this.#locate(conflict)
    const copy = (object: KubernetesObject | undefined) => object && copyJson(object as ApiObject)
    const showing = { secrets: false, status: false }
    const { lines = [] } = parsedDiff(key, copy(current), copy(withSiteChange(conflict, current)), showing) ?? {}
    const shown = present(conflict, revision, (object) => object && exportedObject(key, copy(object)!, false))
    return { ...shown, status: { lines } }
  }

  /** Writes the object and deletes the conflict in one transaction. */
  async resolve({ conflict: name, keep }: ResolutionSpec, options: ResolveOptions): Promise<ResolutionStatus> {
    const registry = this.#registry
    const context = { ...options, user: this.#permissions.user, fieldManager: 'skein' }
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      await registry.refresh()
      const { conflict, revision } = await this.#read(name)
      const { key, current, definition } = this.#locate(conflict)
      const object = nameOf(key)!
      if (!current) this.#permissions.require('create', { ...object, name: '' })
      else if (!this.#permissions.may('patch', object)) this.#permissions.require('update', object)
      const staging = new Staging(registry, context)
      if (keep === 'site') {
        const target = { definition, namespace: object.namespace, name: object.name, context: staging.context }
        const compute = () => copyJson(withSiteChange(conflict, this.#locate(conflict).current) as ApiObject)
        if (current) await updateObject(staging.registry, target, { subresource: '', verb: 'update', compute })
        else await createObject(staging.registry, target, compute)
      }
      const message = `${keep === 'site' ? 'apply' : 'discard'} the change of ${targetText(conflict.target)} from site ${conflict.siteName}`
      if (options.dryRun) return { message }
      const { preconditions, changes } = staging.draft
      preconditions.push({ key: conflictPrefix + name, revision })
      changes.push(...conflictKeys(name).map((one) => ({ key: one, value: null })))
      const committed = await registry.commit({ preconditions, changes, class: 'durable' }, context, message)
      if (committed) return { message, revision: committed.revision }
    }
    throw new ApiError(409, 'Conflict', 'the object keeps changing: try again')
  }

  async #read(name: string): Promise<{ conflict: StoredConflict; revision: Revision }> {
    const { store } = this.#registry
    const entry = await store.get(conflictPrefix + name)
    const conflict = entry && (await readConflict(store, name))
    if (entry && conflict && this.#may('get', conflict)) return { conflict, revision: entry.revision }
    const message = `there is no conflict ${JSON.stringify(name)}: it may have been resolved already`
    throw new ApiError(404, 'NotFound', message, { name, group: conflictGroup, kind: 'conflicts' })
  }

  /** A role in a namespace does not apply to an earlier namespace of that name, which may have been another tenant's. */
  #may(verb: 'get' | 'list', conflict: StoredConflict): boolean {
    const object = nameOf(this.#locate(conflict).key)!
    const namespace = this.#registry.view().get(namespaces, '', object.namespace)?.object
    const isSame = namespace !== undefined && namespace.metadata.uid === conflict.namespaceUid
    return this.#permissions.may(verb, object, isSame ? object.namespace : '')
  }

  #locate({ target: { apiVersion, resource, namespace, name } }: StoredConflict) {
    const { group, version } = parseApiVersion(apiVersion)
    const definition = this.#registry.find(group, version, resource)!
    const current = this.#registry.view().get(definition, namespace, name)?.object
    return { definition, current, key: this.#registry.keyOf(definition, namespace, name) }
  }
}

function present(
  { name, createdAt, siteName, target, reason, message, fields, base, site, main }: StoredConflict,
  revision: Revision,
  show: (object: KubernetesObject | undefined) => KubernetesObject | undefined,
): Conflict {
  const versions = {
    base: show(base),
    site: { ...site, object: show(site.object) },
    main: { ...main, object: show(main.object) },
  }
  return {
    apiVersion: conflictApiVersion,
    kind: 'Conflict',
    metadata: { name, resourceVersion: String(revision), creationTimestamp: createdAt },
    spec: { siteName, target, reason, message, fields, ...versions },
  }
}
