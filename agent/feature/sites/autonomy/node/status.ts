import type { NodeStatus } from '../../../../framework/status.ts'

export interface AutonomyStatus {
  /** `off`: no namespace is autonomous. `waiting`: the branch's files are not read yet. `connected`: the node follows main. */
  state: 'off' | 'waiting' | 'connected' | 'branch'
  /** The value of `--site-port`. */
  port: number
  branch?: BranchReport
}

export interface BranchReport {
  phase: 'opening' | 'open' | 'merging'
  /** When the node left main, in ISO format. */
  since: string
  /** The node that orders the branch's writes. */
  primary?: string
  members: string[]
  unmergedRecords: number
  unmergedBytes: number
}

declare module '../../../../framework/status.ts' {
  interface NodeStatus {
    autonomy?: AutonomyStatus
  }
}

/** The row of `skein status`, if autonomy is in use. */
export function statusRows({ autonomy: status }: NodeStatus): string[][] {
  if (status === undefined || status.state === 'off') return []
  return [['autonomy', status.state, detailsOf(status)]]
}

function detailsOf({ state, port, branch }: AutonomyStatus): string {
  if (state === 'waiting') return "until the site's branch can be read"
  if (branch === undefined) return `the kubectl context "site" uses port ${port}`
  const { phase, since, members, unmergedRecords } = branch
  const where = members.length > 0 ? ` on ${members.join(', ')}` : ''
  return `${phase}${where}; cut off since ${since}; unmerged records: ${unmergedRecords}`
}
