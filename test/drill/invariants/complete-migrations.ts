import type { EncryptionStatus } from '../../../agent/feature/access/secrets/rpc.ts'
import { previousFeatureLevel } from '../../../mesh/log/codec/feature-level.ts'
import type { Invariant } from '../contracts.ts'
import { keptBackups } from '../repair/membership.ts'

/** Upgrades, rollbacks and restores keep the retention of backups and the encryption of Secrets, and this build raises the level. */
export const invariant: Invariant = async ({ admin, tasks, installed, outside }) => {
  if (tasks.size > 0) return []
  const violations: string[] = []
  const { ok, stdout } = await admin.read('skein backup schedule')
  if (ok && !stdout.includes(`the newest ${keptBackups} are kept`))
    violations.push(`the retention of backups has changed: ${stdout}`)
  const encryption = await admin.json<EncryptionStatus>('skein secrets status')
  if (encryption && encryption.secrets.unencrypted > 0)
    violations.push(`${encryption.secrets.unencrypted} Secrets are not encrypted`)
  const level = await admin.featureLevel()
  if (installed !== outside.path('last-release') && level < previousFeatureLevel)
    violations.push(`the cluster is still at feature level ${level}`)
  return violations
}
