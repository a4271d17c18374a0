import type { KubernetesObject } from '../../../../../api/object/object.ts'

/** The label of an import's ConfigMap, and the annotation that holds its summary. */
export const recordKey = 'skein.local/import'
export const recordNamespace = 'kube-system'

export interface ImportSummary {
  /** Derived from the UID of the source's kube-system namespace. */
  id: string
  /** The source's Kubernetes version. */
  source: string
  state: 'unfinished' | 'finished' | 'abandoned'
  objectCount: number
  pendingCount: number
  volumeCount: number
  pendingVolumeCount: number
  /** The first objects that block the import. Only names, because the API's messages may quote values. */
  waitingFor: string[]
  time: string
}

export function summariesOf(records: readonly KubernetesObject[]): ImportSummary[] {
  return records.flatMap(({ metadata }) => {
    try {
      const summary: ImportSummary = JSON.parse(metadata!.annotations![recordKey]!)
      return typeof summary.id === 'string' && Array.isArray(summary.waitingFor) ? [summary] : []
    } catch {
      // Somebody has edited the annotation. The next run rewrites it.
      return []
    }
  })
}
