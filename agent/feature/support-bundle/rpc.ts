import { adminCall } from '../../framework/admin-rpc.ts'
import { field } from '../../framework/request-schema.ts'
import { limitFields } from './report.ts'

export type ReportResponse = { state: 'collected'; base64: string } | { state: 'offline' | 'older-release' }

/** Fetches the encoded report of one node, which may be this node. */
export const reportCall = adminCall('support-report', { node: field.string, ...limitFields }).returns<ReportResponse>()

/** Brings the store's SQLite file up to date, because the command reads that file. */
export const flushStoreCall = adminCall('support-flush').returns<void>()
