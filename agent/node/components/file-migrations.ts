import type { Started } from '../../framework/feature.ts'
import { fileMigrations } from '../../migrations/list.ts'
import type { MigratedNode } from '../../migrations/migration.ts'

/** Converts the files of earlier releases before the store opens. */
export async function start(node: MigratedNode): Promise<Started> {
  for (const migration of fileMigrations) await migration.migrateFiles(node)
  return {}
}
