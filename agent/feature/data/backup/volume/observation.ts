import type { MetricSample } from '../../../../../api/server/metrics.ts'
import { gauge } from '../../../../framework/metrics.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { isScheduled } from '../shared/volume.ts'
import { type BackupContext, hasData } from './context.ts'
import { edgeVolumes } from './edge-round.ts'
import type { Engine } from './engine.ts'
import { claimOf, type Progress } from './model/backup.ts'
import { coverageWarnings } from './model/report.ts'
import { volumeBackupDamaged, volumeBackupFailed, volumeRestoreFailed } from './model/warnings.ts'
import { ownVolumes } from './rounds.ts'

export const progressOf = (engine: Engine | undefined): Progress[] =>
  [engine?.backups, engine?.restores].flatMap((part) => part?.jobs.progress ?? [])

/** @param sinceMs when volume backups were turned on */
export function warningsOf(context: BackupContext, engine: Engine | undefined, sinceMs: number): Warning[] {
  const { enabled } = context.settings()
  const failures = (engine ? [...ownVolumes(context), ...edgeVolumes(context)] : []).flatMap((volume) => {
    const { name, claim } = volume
    const [backup, restore] = [engine?.backups, engine?.restores].map((part) => part?.jobs.failures.get(name))
    if (restore && (volume.node !== context.nodeName || !hasData(context, volume)))
      return volumeRestoreFailed(claim, restore.reason)
    return backup && isScheduled(volume, enabled) ? volumeBackupFailed(claim, backup.reason) : []
  })
  const damage = (engine?.stores.own ?? []).flatMap(({ name, damaged }) =>
    [...damaged].map(([repository, reason]) => volumeBackupDamaged(claimOf(repository), name, reason)),
  )
  for (const { name, claim, lastBackupMs, isExcluded } of enabled === false ? [] : context.volumes()) {
    const missing = engine?.backups.missing.get(name)
    if (missing && missing.lastBackupMs === lastBackupMs && !isExcluded)
      damage.push(volumeBackupDamaged(claim, 'its destinations', missing.reason))
  }
  const schedule = context.snapshots.status()
  const coverage = coverageWarnings({
    volumes: context.volumes(),
    members: context.nodes().map(({ name }) => name),
    isAwaited: context.isAwaited,
    enabled,
    sinceMs,
    everyMs: schedule && (schedule.everyMs ?? 'never'),
    nowMs: context.clock.nowMs(),
  })
  return [...coverage, ...failures, ...damage]
}

export function metricsOf(context: BackupContext, engine: Engine | undefined): MetricSample[] {
  const ofVolumes = ownVolumes(context).flatMap(
    ({ name, namespace, claimName: persistentvolumeclaim, lastBackupMs = 0 }) => [
      gauge(
        'skein_volume_last_backup_timestamp_seconds',
        'When a volume of this node was last backed up; 0 if never.',
        lastBackupMs / 1000,
        { namespace, persistentvolumeclaim },
      ),
      gauge(
        'skein_volume_backup_failed',
        'Whether the last attempt to back up a volume has failed.',
        engine?.backups.jobs.failures.has(name) ? 1 : 0,
        { namespace, persistentvolumeclaim },
      ),
    ],
  )
  const ofJobs = progressOf(engine).map(({ claim, step, doneBytes = 0, totalBytes }) => {
    const [namespace = '', persistentvolumeclaim = ''] = claim.split('/')
    return gauge(
      'skein_volume_transfer_progress_ratio',
      'Progress of the current step of a running backup or restore.',
      totalBytes ? doneBytes / totalBytes : 0,
      { namespace, persistentvolumeclaim, step },
    )
  })
  return [...ofVolumes, ...ofJobs]
}
