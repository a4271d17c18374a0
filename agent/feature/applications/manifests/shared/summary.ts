export const recordNamespace = 'kube-system'

/** The type of the Secrets that record applied files, and the annotation that holds their `RecordSummary` as JSON. */
export const recordType = 'skein.local/manifest'

export interface RecordSummary {
  file: string
  node: string
  time: string
  objectCount: number
  pendingCount: number
}
