import { adminCall, type RequestOf } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { Consistency, LocatedBackup, Progress } from './backup.ts'
import type { VolumeSettings } from './settings.ts'

/** The outcome of a backup or restore of one volume. It has at least one of `backup` and `problem`. */
export interface Outcome {
  claim: string
  destination?: string
  backup?: { time: string; consistency: Consistency; sizeBytes: number; uploadedBytes?: number; frozenMs?: number }
  problem?: string
}

/** An item with neither field is a heartbeat. */
export interface Update {
  progress?: Progress
  outcome?: Outcome
}

export interface BackupListing {
  /** Only if no PVC was given. */
  volumes: { claim: string; node?: string; lastBackup?: string; destinations: string[]; progress?: Progress }[]
  /** Only if a PVC was given. Newest first. */
  backups: LocatedBackup[]
  problems: string[]
}

export type VolumeSchedule = VolumeSettings & { problems: string[] }

const optionalText = field.optional(field.string)

/** Changes the given settings, and returns all of them. */
export const volumeScheduleCall = adminCall('volume-backup-schedule', {
  enabled: optionalText,
  rate: optionalText,
}).returns<VolumeSchedule>()

/** Backs up one PVC (NAMESPACE/NAME), or all that are not excluded. */
export const backUpCall = adminCall('volume-backup', { claim: optionalText }).streams<Update>()

export const listBackupsCall = adminCall('volume-backup-list', { claim: optionalText }).returns<BackupListing>()

/** Restores onto this node: into the new PVC `to`, or else in place of a lost volume. Without `claim`, all lost volumes. */
export const restoreCall = adminCall('volume-restore', {
  claim: optionalText,
  to: optionalText,
  id: optionalText,
  asOfMs: field.optional(field.number),
  /** Of the new PVC. */
  storageClass: optionalText,
  size: optionalText,
  /** As in the settings, whose rate is the default. */
  rate: optionalText,
}).streams<Update>()

export type RestoreRequest = RequestOf<typeof restoreCall>

/** Removes backups from this node's own destinations. */
export const forgetCall = adminCall('volume-backup-forget', { claim: field.string, keep: field.number }).returns<{
  removed: number
}>()
