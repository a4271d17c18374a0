import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export const fileStates = ['applied', 'pending', 'failed', 'held', 'skipped'] as const

export interface FileStatus {
  /** Relative to the manifests directory. */
  file: string
  state: (typeof fileStates)[number]
  /** Why the file is not applied. Never contains a Secret's value. */
  reason?: string
}

export interface ListedFile extends FileStatus {
  /** The node that supplied the cluster's version of the file, and when (RFC 3339). */
  node?: string
  time?: string
  /** Objects that were removed from the file and still exist. */
  orphans?: string[]
}

export const listManifestsCall = adminCall('manifests-list', {})
  .reads()
  .returns<{ directory: string; files: ListedFile[] }>()

/** Applies this node's version of a file, even if it is unchanged or held. */
export const applyManifestCall = adminCall('manifests-apply', { file: field.string })
  .withoutHistory()
  .logs('file')
  .returns<FileStatus>()
