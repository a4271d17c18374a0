import type { ConfigMap } from '../../../api/schema/generated/types/core-v1.ts'
import { formatAddress, parseAddress } from '../address/address.ts'
import { isHostName, plainName, splitPort } from '../address/host-name.ts'
import type { Server } from './upstream.ts'

/** The ConfigMap of kube-system by which kube-dns was told the same, with the same keys. */
export const stubDomainsConfigMapName = 'kube-dns'

const maxZones = 64
const maxServers = 3

export interface StubDomains {
  /** Who is asked for each zone; '' is for all other names. */
  zones: Map<string, Server[]>
  faults: string[]
}

/**
 * Reads `stubDomains` and `upstreamNameservers`, as JSON or YAML. What cannot be read stays as it was `before`: a slip must
 * not send the site's names to the outside.
 */
export function readStubDomains(
  { stubDomains = '', upstreamNameservers = '', ...others }: ConfigMap['data'] = {},
  own: { clusterDomain: string; dnsAddress: string },
  before: StubDomains['zones'],
): StubDomains {
  const faults = Object.keys(others).map((key) => `${key} is not read; stubDomains and upstreamNameservers are`)
  const zones: StubDomains['zones'] = new Map()
  const take = (zone: string, value: unknown) => {
    const servers = [value].flat().map(serverOf)
    const good = servers.filter((server): server is Server => server !== undefined && server.address !== own.dnsAddress)
    if (good.length === 0 || good.length < servers.length || good.length > maxServers)
      faults.push(
        `${zone || 'upstreamNameservers'} needs one to ${maxServers} other name servers, such as ["192.168.1.2", "192.168.1.3:5353"]`,
      )
    const used = good.length > 0 ? good.slice(0, maxServers) : before.get(zone)
    if (used !== undefined || zone !== '') zones.set(zone, used ?? [])
  }
  const stubs = parse(stubDomains) ?? {}
  if (typeof stubs !== 'object' || Array.isArray(stubs) || Object.keys(stubs).length > maxZones) {
    faults.push(`stubDomains cannot be read: write up to ${maxZones} zones as {"shop.example": ["192.168.1.2"]}`)
    for (const [zone, servers] of before) if (zone !== '') zones.set(zone, servers)
  } else {
    for (const [name, value] of Object.entries(stubs)) {
      const zone = plainName(name)
      if (isHostName(zone) && !`.${zone}`.endsWith(`.${own.clusterDomain}`)) take(zone, value)
      else
        faults.push(
          `${JSON.stringify(name.slice(0, 253))} is left out: name a zone outside of ${own.clusterDomain}, such as shop.example`,
        )
    }
  }
  const upstream = parse(upstreamNameservers) ?? []
  if (!Bun.deepEquals(upstream, [])) take('', upstream)
  return { zones, faults }
}

/** The text itself where it is neither. */
function parse(text: string): unknown {
  try {
    return Bun.YAML.parse(text.replace(/^\uFEFF/, '').replaceAll('\t', ' '))
  } catch {
    return text
  }
}

function serverOf(text: unknown): Server | undefined {
  const { host = '', port = 0 } = (typeof text === 'string' && splitPort(text.trim(), 53)) || {}
  const address = parseAddress(host)
  return address && { address: formatAddress(address), port }
}
