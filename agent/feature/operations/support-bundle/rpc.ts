import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import { limitFields } from './report.ts'

export type ReportResponse = { state: 'collected'; base64: string } | { state: 'offline' | 'older-release' }

/** Fetches the encoded report of one node, which may be this node. */
export const reportCall = adminCall('support-report', { node: field.string, ...limitFields })
  .withoutHistory()
  .logs('node')
  .returns<ReportResponse>()

/** The names of all nodes, and the encoded summary of the cluster. */
export const clusterReportCall = adminCall('support-cluster')
  .withoutHistory()
  .returns<{ names: string[]; base64: string }>()

/** The parts of the state that a bundle summarizes, or needs for redaction. */
export const statePrefixes = [
  'mesh/members/',
  'mesh/edges/',
  'registry/core/events/',
  'registry/core/namespaces/',
  'registry/core/nodes/',
  'registry/core/pods/',
  'registry/core/secrets/',
  'registry/core/services/',
] as const
export type StatePrefix = (typeof statePrefixes)[number]

export interface EntryPage {
  /** The values as they are stored, so Secrets may be encrypted. */
  entries: { key: string; base64: string }[]
  /** The `from` of the next page. */
  next?: string
}

/** Reads this node's state, without needing quorum. */
export const entriesCall = adminCall('support-entries', {
  prefix: field.string,
  from: field.optional(field.string),
})
  .reads()
  .returns<EntryPage>()

/** Brings the store's files up to date, because the command may read them. */
export const flushStoreCall = adminCall('support-flush').reads().returns<void>()
