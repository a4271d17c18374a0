import { sizeText } from '../../../../../api/schema/size-text.ts'

export type StorageFormat = 'classic' | 'compact'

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
  /** `ready`: the node supports the compact format. `unconfirmed`: it does, but its upgrade can still be rolled back. */
  state: 'ready' | 'older-release' | 'unconfirmed' | 'unreachable'
}

/** Also the JSON output of `skein storage-format status`. */
export interface StorageOverview {
  format: StorageFormat
  featureLevel: number
  /** The full peers. Edge nodes do not store the cluster state. */
  nodes: NodeStorage[]
}

/** What the administrator must do before the switch. Empty if no node holds it back. */
export function stepsBeforeSwitch(nodes: readonly NodeStorage[]): string[] {
  const named = (wanted: NodeStorage['state']): string =>
    nodes.flatMap(({ node, state }) => (state === wanted ? node : [])).join(', ')
  const [older, unconfirmed, unreachable] = [named('older-release'), named('unconfirmed'), named('unreachable')]
  return [
    older && `upgrade ${older}`,
    unconfirmed && `confirm the upgrade of ${unconfirmed} with "skein upgrade confirm"`,
    unreachable && `start or reconnect ${unreachable}`,
  ].filter(Boolean)
}

export function summaryOf({ format, nodes }: StorageOverview): string {
  if (format === 'compact') return 'The cluster uses the compact storage format.'
  const steps = stepsBeforeSwitch(nodes)
  const advice =
    steps.length > 0
      ? `Before it can switch to the compact format: ${steps.join('; ')}.`
      : 'To write less to disk, run "skein storage-format switch". This prevents a downgrade.'
  return `The cluster uses the classic storage format. ${advice}`
}

export function writtenText({ writtenBytes, uptimeSeconds = 0 }: NodeStorage): string {
  if (writtenBytes === undefined) return '-'
  const [unit, seconds] = uptimeSeconds < 7200 ? ['min', 60] : uptimeSeconds < 172_800 ? ['h', 3600] : ['days', 86_400]
  return `${sizeText(writtenBytes)} in ${Math.max(1, Math.round(uptimeSeconds / seconds))} ${unit}`
}
