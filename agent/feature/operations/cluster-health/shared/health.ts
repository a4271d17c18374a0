/** The output of `skein health --output json`: fields are only added. Times are ISO. */

/** A cause with its consequences. A warning that no other problem explains is an incident of its own. */
export interface Incident {
  /** Stays the same while the incident lasts, such as `node-silent shop-2`. */
  id: string
  kind: 'node-down' | 'site-cut-off' | 'isolated' | 'disk-full' | 'other'
  /** The code and subject of the warning that is the cause. */
  code: string
  subject: string
  severity: 'critical' | 'warning'
  /** `recovering`: the cause has ended, but not all of its consequences. */
  state: 'open' | 'recovering' | 'resolved'
  acknowledged: boolean
  title: string
  remedy: string
  /** Absent until the incident is recorded. */
  since?: string
  until?: string
  /** The affected nodes and their sites. Both are empty for an incident of the whole cluster. */
  nodes: string[]
  sites: string[]
  /** One line for each kind of consequence, the most severe first. */
  consequences: string[]
  /** All warnings and facts that it stands for, including the cause. Empty once it is resolved. */
  details: { code: string; subject: string; node?: string; text: string }[]
}

export type HealthState = 'healthy' | 'warning' | 'critical' | 'unknown'

export interface NodeHealth {
  name: string
  state: 'up' | 'down' | 'cut-off' | 'unknown'
  voter: boolean
  version?: string
}

export interface SiteHealth {
  /** Empty for the nodes that have no site yet. */
  name: string
  state: HealthState | 'cut-off'
  nodes: NodeHealth[]
}

export interface ClusterHealth {
  cluster: string
  /** The node whose view this is. */
  node: string
  time: string
  state: HealthState
  hasQuorum: boolean
  sites: SiteHealth[]
  /** The most severe first. */
  incidents: Incident[]
  /** Sentences that say what could not be checked. */
  unknown: string[]
}
