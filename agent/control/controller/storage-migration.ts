import { ApiError, isReason } from '../../../api/object/api-error.ts'
import { millisOf } from '../../../api/object/time.ts'
import { customresourcedefinitions, storageversionmigrations } from '../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import type { StorageVersionMigration } from '../../../api/schema/generated/types/storagemigration-v1.ts'
import { resourcesServed } from '../../../api/schema/resource.ts'
import { isMigration } from '../../../api/schema/validation/storagemigration/migration.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { type ControllerDefinition, type Watch, watch } from '../controller-runtime/controller.ts'
import type { Writer } from '../controller-runtime/writer.ts'
import { putCondition } from '../object/condition.ts'
import { nameOf, uidOf } from '../object/meta.ts'
import { customResource } from '../object/resources.ts'
import type { ResourceRef } from '../object/types.ts'
import { isTrue, withCondition } from './crd/status.ts'

/** Written at once, and in one look: a leader that steps down waits for no more. */
const pageSize = 50
/** A definition that was applied together with its migration has this long to be served. */
const graceMs = 60_000
const migrating = 'StorageMigrating'

/** As definitions are named. */
const resourceOf = ({ spec }: StorageVersionMigration) => `${spec?.resource.resource}.${spec?.resource.group}`
const isOpen = (one: StorageVersionMigration) => !isMigration('Succeeded', one) && !isMigration('Failed', one)
const createdMs = ({ metadata }: StorageVersionMigration) => millisOf(metadata!.creationTimestamp!)

/**
 * Rewrites all objects of a resource in the current storage version, then removes other stored versions from its CRD.
 * Migrations of one resource run one at a time.
 * Source: pkg/controller/storageversionmigrator.
 */
export class StorageMigrationController implements ControllerDefinition {
  readonly name = 'storage-version-migrator-controller'
  readonly watches: Watch[] = [
    watch(storageversionmigrations, (one) => [resourceOf(one)]),
    watch(customresourcedefinitions, (one) => (isTrue(one, migrating) ? [nameOf(one)] : [])),
  ]
  readonly #context: ControlContext
  /** By resource: where the next page begins. Another migration, definition or leader begins anew. */
  readonly #places = new Map<string, { of: string; next: string }>()

  constructor(context: ControlContext) {
    this.#context = context
  }

  readonly reconcile = async (key: string, writer: Writer): Promise<number | undefined> => {
    const { informers, clock } = this.#context
    const definition = informers.of(customresourcedefinitions).get(key)
    const open = informers
      .of(storageversionmigrations)
      .list()
      .filter((one) => resourceOf(one) === key && isOpen(one))
    const [migration] = open.sort((a, b) => createdMs(a) - createdMs(b) || (nameOf(a) < nameOf(b) ? -1 : 1))
    if (!migration) {
      this.#places.delete(key)
      if (definition && isTrue(definition, migrating)) {
        await this.#tell(definition, 'MigrationFailed', 'The migration has failed', writer)
      }
      return undefined
    }
    const ref = builtIn(key) ?? (definition && customResource(definition))
    if (ref) return await this.#step(migration, ref, builtIn(key) ? undefined : definition, writer)
    if (clock.nowMs() - createdMs(migration) < graceMs) return 1000
    await this.#end(migration, 'Failed', 'resource does not exist in discovery', writer)
    return undefined
  }

  async #step(
    migration: StorageVersionMigration,
    ref: ResourceRef,
    definition: CustomResourceDefinition | undefined,
    writer: Writer,
  ): Promise<number> {
    const { client, clock } = this.#context
    if (!isMigration('Running', migration)) {
      const running = { type: 'Running', status: 'True', reason: 'MigrationRunning' }
      const conditions = putCondition(
        migration.status?.conditions,
        { ...running, message: 'The migration is running' },
        clock.nowMs(),
      )
      const resourceVersion =
        migration.status?.resourceVersion || (await client.resource(ref).list({ limit: 1 })).metadata.resourceVersion
      await writer.updateStatus(storageversionmigrations, { ...migration, status: { conditions, resourceVersion } })
    } else if (definition && !isTrue(definition, migrating)) {
      await this.#tell(definition, 'MigrationRunning', `Migration ${nameOf(migration)} is running`, writer)
    } else {
      const outcome = await this.#rewritePage(migration, ref, definition)
      if (outcome instanceof ApiError) {
        await this.#end(migration, 'Failed', `migration encountered unhandled error: ${outcome.message}`, writer)
      } else if (outcome === 'all') {
        // Refused if the definition has changed meanwhile.
        const done = 'The migration has succeeded and the stored versions have been updated'
        if (definition) await this.#tell(definition, 'MigrationSucceeded', done, writer)
        await this.#end(migration, 'Succeeded', 'Migration completed', writer)
      }
    }
    return 0
  }

  /** Answers with the refusal of an object that no further try will take, and throws what may pass. */
  async #rewritePage(
    migration: StorageVersionMigration,
    ref: ResourceRef,
    definition: CustomResourceDefinition | undefined,
  ): Promise<'all' | 'more' | ApiError> {
    const { client } = this.#context
    const key = resourceOf(migration)
    const of = [uidOf(migration), definition?.metadata?.uid, definition?.metadata?.generation].join()
    const place = this.#places.get(key)
    const from = place?.of === of ? place.next : undefined
    const page = await client
      .resource(ref)
      .list({ limit: pageSize, continue: from })
      .catch((error: unknown) => {
        if (isReason(error, 'Expired')) this.#places.delete(key)
        throw error
      })
    // What is stored as it would be now is not written.
    const results = await Promise.allSettled(
      page.items.map((one) => client.resource(ref, one.metadata?.namespace).patch(nameOf(one), {}, { type: 'merge' })),
    )
    for (const result of results) {
      if (result.status === 'fulfilled' || isReason(result.reason, 'NotFound')) continue
      if (result.reason instanceof ApiError && [400, 403, 413, 422].includes(result.reason.code)) return result.reason
      throw result.reason
    }
    const next = page.metadata.continue
    if (next) this.#places.set(key, { of, next })
    return next ? 'more' : 'all'
  }

  async #tell(definition: CustomResourceDefinition, reason: string, message: string, writer: Writer): Promise<void> {
    const condition = {
      type: migrating,
      status: reason === 'MigrationRunning' ? 'True' : 'False',
      reason,
      message,
      observedGeneration: definition.metadata?.generation,
    }
    const status = withCondition(definition.status!, condition, this.#context.clock.nowMs())
    if (reason === 'MigrationSucceeded') {
      status.storedVersions = definition.spec.versions.filter(({ storage }) => storage).map(({ name }) => name)
    }
    await writer.updateStatus(customresourcedefinitions, { ...definition, status })
  }

  async #end(
    migration: StorageVersionMigration,
    type: 'Succeeded' | 'Failed',
    message: string,
    writer: Writer,
  ): Promise<void> {
    const nowMs = this.#context.clock.nowMs()
    const stopped = { type: 'Running', status: 'False', reason: 'MigrationCompleted', message: 'Migration completed' }
    const ended = { type, status: 'True', reason: `StorageVersionMigration${type}`, message: message.slice(0, 4000) }
    const conditions = putCondition(putCondition(migration.status?.conditions, stopped, nowMs), ended, nowMs)
    await writer.updateStatus(storageversionmigrations, { ...migration, status: { ...migration.status, conditions } })
  }
}

function builtIn(name: string): ResourceRef | undefined {
  return resourcesServed().find(
    ({ group, resource, verbs }) => `${resource}.${group}` === name && verbs.includes('patch'),
  )
}
