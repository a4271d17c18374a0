import { sizeText } from '../../../../../api/schema/size-text.ts'

export interface DiskUsage {
  /** The disk space of `DATA/operations`. */
  logBytes: number
  /** The disk space of the SQLite view. */
  viewBytes: number
  /** What the agent has written to disk since it started. Absent if the kernel does not count it. */
  writtenBytes?: number
  uptimeSeconds: number
}

export interface NodeStorage extends Partial<DiskUsage> {
  node: string
  /** `not-ready`: the node is linked, but it is starting or this feature has failed there. */
  state: 'ready' | 'not-ready' | 'unreachable'
}

/** Also the JSON output of `skein storage-format status`. */
export interface StorageOverview {
  /** A constant, which the previous release's command reads. */
  format: 'compact'
  featureLevel: number
  /** The full peers. Edge nodes do not store the cluster state. */
  nodes: NodeStorage[]
}

export function writtenText({ writtenBytes, uptimeSeconds = 0 }: NodeStorage): string {
  if (writtenBytes === undefined) return '-'
  const [unit, seconds] = uptimeSeconds < 7200 ? ['min', 60] : uptimeSeconds < 172_800 ? ['h', 3600] : ['days', 86_400]
  return `${sizeText(writtenBytes)} in ${Math.max(1, Math.round(uptimeSeconds / seconds))} ${unit}`
}
