/** Brings a cluster to the state that this release's features assume: its feature level, and its objects. */

import { previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { type LevelGate, remedyFor } from '../cluster/level-gate.ts'
import { keyWriter } from '../framework/state/store-keys.ts'
import type { MigratedCluster, ObjectMigration } from './migration.ts'
import { migratedKey, migrationKeys } from './state.ts'

export interface MigratorOptions extends Omit<MigratedCluster, 'isConfirmed'> {
  migrations: readonly ObjectMigration[]
  levels: Pick<LevelGate, 'isConfirmed' | 'raise'>
  /** The leader's name, if it runs a release before the previous one. It would raise a level that it cannot read. */
  unsupportedLeader?(): string | undefined
  /** Whether `skein upgrade` is trying this release, and can still return to the previous one. */
  isOnTrial: boolean
  log: Logger
}

/** Stored objects would stop working. No object has been changed. */
export class MigrationRefused extends Error {
  override readonly name = 'MigrationRefused'
}

/** A member keeps the cluster from the feature level that this release needs. No object has been changed. */
export class LevelRefused extends Error {
  override readonly name = 'LevelRefused'
}

export class Migrator {
  readonly #options: MigratorOptions

  constructor(options: MigratorOptions) {
    this.#options = options
  }

  get #cluster(): MigratedCluster {
    const { view, client, store, nodeName, directory, levels } = this.#options
    return { view, client, store, nodeName, directory, isConfirmed: levels.isConfirmed }
  }

  /** Whether this release has migrated the cluster before, or has created it. */
  async hasRun(): Promise<boolean> {
    const { levels, store } = this.#options
    return levels.isConfirmed || (await store.get(migratedKey)) !== undefined
  }

  /** Does what is missing. Needs quorum only if this node's replica lacks something. Call it again after a rejection. */
  async run(): Promise<void> {
    const { store, nodeName, migrations } = this.#options
    if (!(await this.hasRun())) await store.barrier()
    const isFirst = !(await this.hasRun())
    if (isFirst) {
      await this.#checkObjections()
      await this.#raiseLevel()
    }
    for (const migration of migrations) await this.#migrate(migration)
    if (!isFirst) return
    const record = { key: migratedKey, value: Buffer.from('{}') }
    await keyWriter(migrationKeys, store, nodeName)([record], { message: 'the migrations have run' })
  }

  async #checkObjections(): Promise<void> {
    const { migrations, isOnTrial, log } = this.#options
    const objections = (await Promise.all(migrations.map((one) => one.objections?.(this.#cluster) ?? []))).flat()
    for (const objection of objections) log.warn('an object depends on an earlier release', { objection })
    if (!isOnTrial || objections.length === 0) return
    // The status of an upgrade keeps 300 characters, so the number comes first.
    const others = objections.length > 1 ? ` (1 of ${objections.length}, all in the node's log)` : ''
    throw new MigrationRefused(`see the release notes${others}: ${objections[0]}`)
  }

  async #raiseLevel(): Promise<void> {
    const { levels, isOnTrial, unsupportedLeader } = this.#options
    const upgradeFirst = (nodes: string): string =>
      `upgrade ${nodes} to the previous minor release first, and confirm that upgrade`
    const leader = unsupportedLeader?.()
    if (leader !== undefined) throw new LevelRefused(upgradeFirst(leader))
    let obstacles = await levels.raise(previousFeatureLevel)
    // Nodes of 0.6.0 announce level 10 while their own upgrade is unconfirmed. A trial has already checked their versions, and level 11
    // only keeps 0.5.0 out. The leader raises it when they are upgraded.
    if (isOnTrial && obstacles.length > 0) obstacles = await levels.raise(previousFeatureLevel - 1)
    if (obstacles.length > 0) throw new LevelRefused(remedyFor(obstacles, upgradeFirst))
  }

  async #migrate(migration: ObjectMigration): Promise<void> {
    const { store, log } = this.#options
    if ((await migration.plan(this.#cluster)).length === 0) return
    // The replica may be old, and another node may have done the work.
    await store.barrier()
    const writes = await migration.plan(this.#cluster)
    for (const write of writes) await write()
    if (writes.length > 0) log.info('migrated stored objects', { migration: migration.name, writes: writes.length })
  }
}
