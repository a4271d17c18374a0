import type { Verdict } from '../../../../../api/object/site.ts'
import type { Warning, WarningId } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'

export interface NodeFact {
  name: string
  site?: string
  version?: string
  isVoter: boolean
  isEdge: boolean
  /** A leader has recorded that it is unreachable. */
  isGone: boolean
  /** Without a configured home site, the site of the oldest member counts. */
  isInHomeSite?: boolean
  /** The observer's link to it. An idle link may lead to a node that has just failed. */
  link?: 'open' | 'idle' | 'down'
  verdict?: Verdict
  verdictMs?: number
  isFenced?: boolean
  /** Its guard has asked for the fence for this reason. */
  hasFailedDisk?: boolean
  /** Its Ready condition is absent or Unknown. */
  hasNoStatus?: boolean
  readySinceMs?: number
  silentSinceMs?: number
}

/** What a node sees of a neighbour whose link is down. Sent between nodes: fields are only added. */
export interface Sighting {
  node: string
  by: string
  /** The best sign of life. `none` requires that another device on the same network responds. */
  sign: 'guard' | 'arp' | 'none'
  /** When the link failed. */
  sinceMs?: number
}

/** A warning, or a fact in the same form. */
export interface Symptom {
  id: WarningId
  warning: Warning
  /** The nodes that report it. */
  nodes: string[]
}

/** What the loss of some nodes has done to workloads and volumes. */
export interface Impact {
  /** Workloads that are down, and workloads and volumes that have moved. */
  facts: Warning[]
  /** The volume warnings that it explains, as `CAUSE NAMESPACE/PVC`. */
  volumeWarnings: ReadonlySet<string>
}

export interface ImpactOptions {
  /** What the API says about pods on these nodes is out of date. */
  areLost: boolean
  sinceMs: number
  /** When the failure ended. It has not affected a workload whose pods are all newer. */
  clearedMs?: number
}

export interface ClusterFacts {
  nodes(): NodeFact[]
  /** This node's own. */
  sightings(): Sighting[]
  /** Reads all pods. */
  impact(nodes: readonly string[], options: ImpactOptions): Impact
}

/** What one node knows about the cluster at one moment. */
export interface Observation {
  observer: string
  nowMs: number
  hasQuorum: boolean
  nodes: readonly NodeFact[]
  symptoms: readonly Symptom[]
  sightings?: readonly Sighting[]
  /** The members whose report is missing or incomplete. */
  uncertain: readonly string[]
  /** The keys of the acknowledged warnings. */
  acknowledged: ReadonlySet<string>
  impact: ClusterFacts['impact']
}

/** An incident with the symptoms that it stands for. */
export interface Group {
  incident: Incident
  warningId: WarningId
  failed: string[]
  signs: Symptom[]
  consequences: Symptom[]
}

export function namesText(names: readonly string[], max = 3): string {
  return names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} more` : '')
}
