/** The output of `skein health --output json`: fields are only added. Times are ISO. */
import type { ServerStatus } from '../../../../../api/object/health/server-state.ts'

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
  /** Set for a loss of data, which `losses` lists until it is acknowledged. */
  isLoss?: boolean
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

/** Something that works now, but makes the next failure more costly. */
export interface Risk {
  /** The code and subject, and the node for a risk of one node. */
  id: string
  code: string
  subject: string
  text: string
  remedy: string
  accepted: boolean
}

/** Acknowledged writes that a volume no longer has. */
export interface Loss {
  id: string
  code: string
  subject: string
  /** The PVC, as `NAMESPACE/NAME`. */
  volume: string
  /** The period of the lost writes. A time that is unknown is absent. */
  from?: string
  until?: string
  /** The former primary, after a failover. */
  server?: string
  /** Whether the writes can still be read. */
  advice?: string
  /** The diverged version on `server` that has the writes. */
  diverged?: string
  text: string
  remedy: string
}

/** A load balancer address, a host of an Ingress or Gateway, or the API's address. */
export interface AddressHealth {
  /** The object that publishes it. The kind `API` has an empty namespace and name. */
  kind: string
  namespace: string
  name: string
  host?: string
  address: string
  /** `idle`: it is scaled to zero, or has not started yet. */
  state: 'serving' | 'down' | 'idle' | 'unknown'
  /** Unless it serves: a code, and the same in words. */
  reason?: string
  text?: string
  /** The node that answers at it. */
  holder?: string
  since: string
}

export type HealthState = 'healthy' | 'warning' | 'critical' | 'unknown'

export interface NodeHealth {
  name: string
  state: 'up' | 'down' | 'cut-off' | 'unknown'
  /** More exact than `state`. */
  status: ServerStatus
  voter: boolean
  version?: string
}

export interface SiteHealth {
  /** Empty for the nodes that have no site yet. */
  name: string
  state: HealthState | 'cut-off'
  status: ServerStatus
  nodes: NodeHealth[]
}

export interface ClusterHealth {
  cluster: string
  /** Set if it covers only this namespace. `sites` is then empty. */
  namespace?: string
  /** The node whose view this is. */
  node: string
  time: string
  state: HealthState
  hasQuorum: boolean
  /** `node` was removed or replaced, and reports only that. `sites` is then empty. */
  isRemoved?: boolean
  sites: SiteHealth[]
  /** The most severe first. */
  incidents: Incident[]
  /** Sentences that say what could not be checked. */
  unknown: string[]
  risks: Risk[]
  losses: Loss[]
  /** Those that are down come first. */
  addresses?: AddressHealth[]
}

/** A risk or loss that is alerted is also in `incidents`, with the same ID, where existing programs expect it. */
export function brokenOf({ incidents, risks, losses }: ClusterHealth): Incident[] {
  const elsewhere = new Set([...risks, ...losses].map(({ id }) => id))
  return incidents.filter(({ id, isLoss, acknowledged }) => !elsewhere.has(id) && !(isLoss && acknowledged))
}

/** Why a silent server is taken to be in the state that its incident names. */
export function evidenceOf({ kind, state, subject }: Incident, { sites }: ClusterHealth): string | undefined {
  if (kind !== 'node-down' || state !== 'open') return undefined
  return sites.flatMap(({ nodes }) => nodes).find(({ name }) => name === subject)?.status?.evidence
}
