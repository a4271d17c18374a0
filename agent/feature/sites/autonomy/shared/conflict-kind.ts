/** Conflicts as the API shows them. */
import type { StoredConflict } from './conflict.ts'

export const conflictGroup = 'history.skein.local'
export const conflictApiVersion = `${conflictGroup}/v1`

export interface Conflict {
  apiVersion: string
  kind: 'Conflict'
  metadata: { name: string; resourceVersion: string; creationTimestamp: string }
  /** Lists leave the three versions out. The values of Secrets are always hidden. */
  spec: Pick<StoredConflict, 'siteName' | 'target' | 'reason' | 'message' | 'fields' | 'base' | 'site' | 'main'>
  /** Not in lists. `lines`: what keeping the site's version would change now, each prefixed with "- ", "+ " or two spaces. */
  status?: { lines: string[] }
}

export type Side = 'site' | 'main'

export interface ResolutionSpec {
  conflict: string
  keep: Side
}

export interface ResolutionStatus {
  message: string
  /** Absent in a dry run. */
  revision?: number
}

export function targetText({ kind, namespace, name }: StoredConflict['target']): string {
  return `${kind} ${namespace}/${name}`
}
