/** One node's part of a bundle, and its encoding between nodes: JSON compressed with Zstandard. */

import { zstdDecompressSync } from 'node:zlib'
import { field, type ObjectOf } from '../../../framework/request-schema.ts'

export const limitFields = { sinceMs: field.number, logBytes: field.number }
/** The maximum age of log lines, and the maximum size of each log before compression. */
export type LogLimits = ObjectOf<typeof limitFields>

export const maxLogBytes = 8 * 1024 * 1024
export const maxReportBytes = 64 * 1024 * 1024

export interface Report {
  /** Redacted text by file name. */
  files: Record<string, string>
  /** What is missing, and why. */
  notes: string[]
}

const reportSchema = field.object({ files: field.record(field.string), notes: field.array(field.string) })

export function encodeReport(report: Report): Uint8Array {
  return Bun.zstdCompressSync(JSON.stringify(report), { level: 9 })
}

/** Throws if the report is damaged or too large, or has a file name that could leave its directory. */
export function decodeReport(bytes: Uint8Array): Report {
  const report = reportSchema(JSON.parse(zstdDecompressSync(bytes, { maxOutputLength: maxReportBytes }).toString()), '')
  if (!Object.keys(report.files).every((name) => /^\w[\w.-]{0,63}$/.test(name))) {
    throw new Error('the node sent an invalid file name')
  }
  return report
}
