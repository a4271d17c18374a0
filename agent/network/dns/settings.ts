import type { ObjectCheck } from '../../../api/object/object-check.ts'
import { type Reject, SettingsSchema } from '../../framework/settings.ts'
import { type ClusterFacts, configMapSettings } from '../../framework/settings-checks.ts'
import { formatAddress, parseAddress } from '../address/address.ts'
import { isHostName, plainName, splitPort } from '../address/host-name.ts'
import type { Server } from './upstream.ts'

/** The ConfigMap in kube-system that configured kube-dns. It has the same keys here. */
export const stubDomainsConfigMapName = 'kube-dns'

const maxZones = 64
const maxServers = 3

/** Both keys hold JSON or YAML. A list of servers is empty if none of its entries can be used. */
export function dnsSchema({ clusterDomain, dnsAddress }: ClusterFacts) {
  const serversOf = (name: string, value: unknown, reject: Reject): Server[] => {
    const servers = [value].flat().map(serverOf)
    const usable = servers.filter((server): server is Server => server !== undefined && server.address !== dnsAddress)
    if (usable.length === 0 || usable.length < servers.length || usable.length > maxServers) {
      reject(`${name} needs one to ${maxServers} other name servers, such as ["192.168.1.2", "192.168.1.3:5353"]`)
    }
    return usable.slice(0, maxServers)
  }
  return new SettingsSchema({
    keys: {
      stubDomains: {
        default: '',
        keepsWhiteSpace: true,
        parse(text, reject) {
          const stubs = parseYaml(text) ?? {}
          if (typeof stubs !== 'object' || Array.isArray(stubs) || Object.keys(stubs).length > maxZones) {
            return reject(
              `stubDomains cannot be read: write up to ${maxZones} zones as {"shop.example": ["192.168.1.2"]}`,
            )
          }
          const zones = new Map<string, Server[]>()
          for (const [name, value] of Object.entries(stubs)) {
            const zone = plainName(name)
            if (isHostName(zone) && !`.${zone}`.endsWith(`.${clusterDomain}`))
              zones.set(zone, serversOf(zone, value, reject))
            else
              reject(
                `${JSON.stringify(name.slice(0, 253))} is left out: name a zone outside of ${clusterDomain}, such as shop.example`,
              )
          }
          return zones
        },
      },
      upstreamNameservers: {
        keepsWhiteSpace: true,
        parse(text, reject) {
          const servers = parseYaml(text) ?? []
          return Bun.deepEquals(servers, []) ? undefined : serversOf('upstreamNameservers', servers, reject)
        },
      },
    },
  })
}

export const settingsChecks = (cluster: ClusterFacts): ObjectCheck[] => [
  configMapSettings(stubDomainsConfigMapName, dnsSchema(cluster)),
]

/** Returns the text itself if it is neither JSON nor YAML. */
function parseYaml(text: string): unknown {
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
