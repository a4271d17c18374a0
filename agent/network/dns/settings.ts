import { type Reject, SettingsSchema } from '../../framework/settings.ts'
import { systemConfigMapCheck, warningAbout } from '../../framework/settings-checks.ts'
import type { ClusterFacts, Declaration } from '../../framework/state/declaration.ts'
import { configMapSettings } from '../../framework/state/objects.ts'
import { type Address, formatAddress, parseAddress } from '../address/address.ts'
import { isHostName, plainName, splitPort } from '../address/host-name.ts'
import type { Hosts } from './host-names.ts'
import type { Server } from './upstream.ts'

/** The ConfigMap in kube-system that configured kube-dns. It has the same keys here, and `hosts`. */
export const stubDomainsConfigMapName = 'kube-dns'

const maxZones = 64
const maxServers = 3
const maxHosts = 1000
const maxAddresses = 16

/** All keys hold JSON or YAML. A list of servers is empty if none of its entries can be used. */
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
      hosts: { default: '', keepsWhiteSpace: true, parse: (text, reject) => parseHosts(text, clusterDomain, reject) },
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

export const state = (cluster: ClusterFacts): Declaration[] => [
  configMapSettings(stubDomainsConfigMapName, dnsSchema(cluster), {
    edge: 'all',
    about:
      'Configures the cluster DNS. See [DNS forwarding](../tasks/dns-and-publishing.md#forward-dns-queries-to-local-name-servers).',
    keys: {
      hosts: 'A JSON or YAML map of names for all pods, each with addresses or another name.',
      stubDomains: 'A JSON or YAML map of up to 64 zones, each with up to three name servers.',
      upstreamNameservers:
        "Up to three name servers for all other external names. Without the key, each node uses its host's name servers.",
    },
  }),
  ...['coredns', 'coredns-custom'].map((name) =>
    systemConfigMapCheck(name, () => [
      warningAbout(
        'data',
        "Skein's DNS is not CoreDNS and does not read this. In the ConfigMap kube-dns, use the key hosts for hosts and rewrite rules, and stubDomains for forward rules",
      ),
    ]),
  ),
]

function parseHosts(text: string, clusterDomain: string, reject: Reject): Hosts | undefined {
  const entries = parseYaml(text) ?? {}
  if (typeof entries !== 'object' || Array.isArray(entries) || Object.keys(entries).length > maxHosts)
    return reject(
      `hosts cannot be read: write up to ${maxHosts} lines such as nas.example: 192.168.1.20, with quotes around a name that begins with *`,
    )
  const hosts = new Map<string, Address[] | string>()
  for (const [key, value] of Object.entries(entries)) {
    const name = plainName(key)
    const target = targetOf(value)
    if (!isHostName(name.replace(/^\*\./, '')) || `.${name}`.endsWith(`.${clusterDomain}`))
      reject(`${JSON.stringify(key.slice(0, 253))} must be a host name outside of ${clusterDomain}`)
    else if (target === undefined) reject(`${name} needs one to ${maxAddresses} IP addresses, or one host name`)
    else hosts.set(name, target)
  }
  return hosts
}

function targetOf(value: unknown): Address[] | string | undefined {
  const texts = [value].flat()
  const addresses = texts.flatMap((text) => (typeof text === 'string' && parseAddress(text)) || [])
  if (addresses.length === texts.length) return texts.length > 0 && texts.length <= maxAddresses ? addresses : undefined
  // A mistyped address is no host name.
  return typeof value === 'string' && /[a-z]/i.test(value) && isHostName(plainName(value))
    ? plainName(value)
    : undefined
}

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
