/** The zone that is served by mDNS. */
export const localZone = 'local'

/**
 * - `pending`: the name has no usable address yet, or its update is under way. Existing records stay.
 * - `conflict`: somebody outside the cluster has the name.
 * - `refused`: the object may not have the name, or the DNS server refused the update.
 */
export const nameStates = ['published', 'pending', 'conflict', 'refused'] as const

export interface Outcome {
  state: (typeof nameStates)[number]
  message?: string
}

export interface NameReport extends Outcome {
  name: string
  /** As in ExternalDNS's ownership records, such as `ingress/default/web`. */
  resource: string
  targets: string[]
}

/** One zone in one site. Sent between nodes and printed as JSON: fields are only added. */
export interface ZoneReport {
  zone: string
  site: string
  /** Absent for mDNS. */
  server?: string
  /** The node that maintains the records. */
  node?: string
  error?: string
  isRemoving?: boolean
  names: NameReport[]
}

export function zoneState({ error, isRemoving }: ZoneReport): string {
  if (!isRemoving) return error ?? 'ok'
  return error ? `removing: ${error}. To give up, run skein dns remove with --keep-records` : 'removing'
}
