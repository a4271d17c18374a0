/** What an Upgrade asks for. Nodes of different releases must derive the same values. Pure. */

import { createHash } from 'node:crypto'
import { durationMs } from '../../../../framework/duration.ts'
import { defaultDurations, type SignedManifest, type Upgrade, type UpgradeSpec } from '../shared/kind.ts'

export const releaseIdOf = ({ manifest }: SignedManifest): string =>
  createHash('sha256').update(manifest).digest('hex').slice(0, 16)

export const isConfirmed = ({ spec, status }: Upgrade): boolean =>
  status?.confirmedAt !== undefined && status.release === releaseIdOf(spec)

export const isRollback = (upgrade: Upgrade): boolean => upgrade.spec.state === 'RolledBack' && !isConfirmed(upgrade)

/** Whether nodes may download and restart. */
export const isMoving = (upgrade: Upgrade): boolean =>
  (upgrade.spec.state ?? 'Active') === 'Active' || isRollback(upgrade)

export function goalOf(upgrade: Upgrade): string {
  const { spec, metadata } = upgrade
  return [metadata.uid?.slice(0, 8), releaseIdOf(spec), isRollback(upgrade) ? 'back' : 'up', spec.attempt ?? 0].join(
    '/',
  )
}

export const durationOf = (spec: Partial<UpgradeSpec>, key: keyof typeof defaultDurations): number =>
  durationMs(spec[key] ?? '') ?? durationMs(defaultDurations[key])!
