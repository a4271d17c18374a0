import type { SettingsData } from '../../framework/settings.ts'
import type { ClusterFacts } from '../../framework/state/declaration.ts'
import type { Hosts } from './host-names.ts'
import { dnsSchema } from './settings.ts'
import type { Server } from './upstream.ts'

export interface StubDomains {
  /** The name servers of each zone; '' is for all other names. */
  zones: Map<string, Server[]>
  /** Absent if the key cannot be read. */
  hosts?: Hosts | undefined
  faults: string[]
}

/** An invalid entry stays as it was `before`, because a typo must not send queries for the site's names to outside servers. */
export function readStubDomains(
  data: SettingsData | undefined,
  cluster: ClusterFacts,
  before: StubDomains['zones'],
): StubDomains {
  const { values, problems, unknownKeys } = dnsSchema(cluster).inspect(data)
  const zones: StubDomains['zones'] = new Map()
  for (const [zone, servers] of values.stubDomains ?? before) {
    if (zone !== '') zones.set(zone, servers.length > 0 ? servers : (before.get(zone) ?? []))
  }
  const upstream = values.upstreamNameservers?.length === 0 ? before.get('') : values.upstreamNameservers
  if (upstream !== undefined) zones.set('', upstream)
  const unknown = unknownKeys.map((key) => `${key} is not read; hosts, stubDomains and upstreamNameservers are`)
  return { zones, hosts: values.hosts, faults: [...unknown, ...problems.map(({ message }) => message)] }
}
