import { isEmpty, withPvcs } from '../../../../../framework/admin-call/policy.ts'
import { adminCall, type RequestOf } from '../../../../../framework/admin-rpc.ts'
import { field } from '../../../../../framework/request-schema.ts'
import type { Consistency, LocatedBackup, Progress, Unreadable } from './backup.ts'
import type { VolumeSettings } from './settings.ts'

/** The outcome of a backup or restore of one volume. It has at least one of `backup` and `problem`. */
export interface Outcome {
  claim: string
  destination?: string
  backup?: {
    time: string
    consistency: Consistency
    sizeBytes: number
    uploadedBytes?: number
    frozenMs?: number
    unreadable?: Unreadable
  }
  problem?: string
  /** Of a restore: the node that has the data now. */
  node?: string
  /** Of a partial restore: the number of damaged files and directories, and the first of their paths. */
  leftOut?: { count: number; paths: string[] }
  /** Of a restore that has replaced data: the name of that data in `skein volumes list`. */
  trashed?: string
}

/** The result of reading all data of one repository. */
export interface Verdict {
  claim?: string
  repository?: string
  destination?: string
  damage?: string
  /** The number of earlier backups that lack data which no later backup could supply. */
  incomplete?: number
  /** Why it was not checked. */
  problem?: string
}

/** An item with neither field is a heartbeat. */
export interface Update {
  progress?: Progress
  outcome?: Outcome
}

export interface BackupListing {
  /** Only if no PVC was given. */
  volumes: {
    claim: string
    node?: string
    lastBackup?: string
    destinations: string[]
    progress?: Progress
    bindMount?: { path: string; isExcluded: boolean }
  }[]
  /** Only if a PVC was given. Newest first. */
  backups: LocatedBackup[]
  problems: string[]
}

export type VolumeSchedule = VolumeSettings & { problems: string[] }

const optionalText = field.optional(field.string)
const optionalSwitch = field.optional(field.boolean)

/** Changes the given settings, and returns all of them. */
export const volumeScheduleCall = adminCall('volume-backup-schedule', {
  enabled: optionalText,
  rate: optionalText,
})
  .reads(isEmpty)
  .delegable('enabled')
  .logs('enabled', 'rate')
  .returns<VolumeSchedule>()

/** Backs up one PVC (NAMESPACE/NAME), or all that are not excluded. With `namespace`, the limits for a namespace's users apply. */
export const backUpCall = adminCall('volume-backup', { claim: optionalText, namespace: optionalText })
  .delegable()
  .forOperators()
  .perNamespace({ ...withPvcs, objectField: 'claim', subresource: 'backup' })
  .withoutHistory()
  .logs('claim', 'namespace')
  .streams<Update>()

export const listBackupsCall = adminCall('volume-backup-list', { claim: optionalText, namespace: optionalText })
  .reads()
  .delegable()
  .perNamespace({ ...withPvcs, objectField: 'claim' })
  .logs('claim', 'namespace')
  .returns<BackupListing>()

/** Restores into the new PVC `to`, or else under the existing PVC. Without `claim`, all lost volumes. */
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
  /** By default, a node of the volume's own site. */
  node: optionalText,
  /** Moves the PVC's present data to the trash. */
  replaces: optionalSwitch,
  /** Restores the intact files of a damaged backup. */
  isPartial: optionalSwitch,
  allowsRecreatedNamespace: optionalSwitch,
  /** With this ID, the restore outlasts the connection. */
  job: optionalText,
})
  .delegableInDashboard('claim', 'to', 'id')
  .logs('claim', 'to', 'id', 'storageClass', 'size', 'rate', 'node', 'job')
  .streams<Update>()

/** The same call under the name that the command of release 0.6.0 uses with `node`, `replaces` or `isPartial`. */
export const restoreWithOptionsCall: typeof restoreCall = {
  ...restoreCall,
  name: 'volume-restore-with-options',
  policy: { logged: restoreCall.policy.logged },
}

/** What a restore with `replaces` would take. */
export const planReplaceCall = adminCall('volume-restore-plan', {
  claim: field.string,
  id: optionalText,
  asOfMs: field.optional(field.number),
  isPartial: optionalSwitch,
  allowsRecreatedNamespace: optionalSwitch,
})
  .reads()
  .logs('claim', 'id')
  .returns<ReplacePlan>()

export type ReplacePlan = Pick<LocatedBackup, 'id' | 'time' | 'sizeBytes' | 'destination'> & { node: string }

/** `seen` is the number of outcomes that the caller has. */
export const followRestoreCall = adminCall('volume-restore-follow', { job: field.string, seen: field.number })
  .reads()
  .streams<Update>()

export const cancelRestoreCall = adminCall('volume-restore-cancel', { job: field.string })
  .withoutHistory()
  .logs('job')
  .returns<void>()

export type RestoreRequest = RequestOf<typeof restoreCall>

/** Removes backups from this node's own destinations. */
export const forgetCall = adminCall('volume-backup-forget', { claim: field.string, keep: field.number })
  .logs('claim')
  .returns<{
    removed: number
  }>()

export type ForgottenBackup = Pick<LocatedBackup, 'id' | 'destination'>

/** What `forgetCall` would remove. */
export const planForgetCall = adminCall('volume-backup-forget-plan', { claim: field.string, keep: field.number })
  .reads()
  .logs('claim')
  .returns<ForgottenBackup[]>()

/** Reads all backups of one PVC, or of all. An item without a verdict is a heartbeat. */
export const verifyCall = adminCall('volume-backup-verify', { claim: optionalText })
  .delegable()
  .forOperators()
  .withoutHistory()
  .logs('claim')
  .streams<{ verdict?: Verdict }>()

/** See `BackupStore.passwordFiles`. The command decrypts them, so that the recovery key never reaches a node. */
export const passwordFilesCall = adminCall('volume-backup-password-files', { fingerprint: field.string })
  .withoutHistory()
  .returns<Record<string, string>>()

/** Gives the node restic passwords by the ID of their key set, until it stops. */
export const unlockCall = adminCall('volume-backup-unlock', { passwords: field.record(field.string) })
  .withoutHistory()
  .returns<void>()
