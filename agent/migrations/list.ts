import { backupSettings } from './backup-settings.ts'
import { drbd } from './drbd.ts'
import type { Migration } from './migration.ts'
import { raftLog } from './raft-log.ts'
import { recoveryKey } from './recovery-key.ts'
import { safeguards } from './safeguards.ts'
import { secretsEncryption } from './secrets-encryption.ts'
import { siteArpTargets } from './site-arp-targets.ts'
import { tenantGrants } from './tenant-grants.ts'

/** All migrations, in the order in which they run. An entry stays permanently, because a backup of any release may be restored. */
export const migrations: readonly Migration[] = [
  raftLog,
  secretsEncryption,
  safeguards,
  backupSettings,
  siteArpTargets,
  drbd,
  tenantGrants,
  recoveryKey,
]

export const fileMigrations = migrations.filter((migration) => 'migrateFiles' in migration)
export const objectMigrations = migrations.filter((migration) => 'plan' in migration)
