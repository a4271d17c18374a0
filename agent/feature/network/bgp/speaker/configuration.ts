/** Writes BIRD's configuration. Every value is parsed and printed again, and names are hashed, so no text becomes syntax. Pure. */

import { Fields } from '../../../../framework/fields/fields.ts'
import {
  addressOf,
  type Family,
  familyOfText,
  formatAddress,
  formatCidr,
  parseCidr,
} from '../../../../network/address/address.ts'
import { maxUint32 } from '../model/fields.ts'
import { readPassword } from '../model/peer.ts'
import type { Bfd, PlannedPeer } from '../model/plan.ts'
import type { Announcement } from './announcements.ts'
import type { Path } from './host-network.ts'

export type Neighbour = PlannedPeer & Path

export interface Configuration {
  nodeName: string
  neighbours: Neighbour[]
  announcements: Announcement[]
  /** An imported route may neither contain one of these networks nor be inside it. */
  protectedNetworks: string[]
}

/** BIRD must listen somewhere. Nodes open the sessions, so port 179 is left to other programs. */
const listenPort = 28479
/** For each peer and family. Further routes are ignored. */
const maxImportedRoutes = 1000
const families: Family[] = ['IPv4', 'IPv6']

const digest = (text: string): string => Bun.SHA256.hash(text, 'hex')
const number = (value: number): number => new Fields({ value: value ?? '' }, 'plan').number('value', 0, maxUint32)!
const ip = (text: string): string => formatAddress(addressOf(text))
const prefixesOf = (texts: string[], family: Family): string[] =>
  [...new Set(texts)]
    .filter((text) => familyOfText(text) === family)
    .map((text) => formatCidr(parseCidr(text)))
    .sort()
const block = (head: string, lines: unknown[]): string =>
  `${head} {\n${lines.filter((line) => typeof line === 'string').join('\n')}\n};`

export const protocolName = (peer: string): string => `peer_${digest(peer).slice(0, 16)}`

export function configurationText(configuration: Configuration): string {
  const { nodeName, neighbours, announcements } = configuration
  const announced = announcements.flatMap(({ prefixes }) => prefixes)
  const imported = neighbours.flatMap(({ imports }) => imports)
  // One BFD instance for each socket, so that a new kind of peer does not restart the others.
  const bfdKinds = neighbours
    .filter(({ bfd }) => bfd)
    .map(({ address, isDirect }) => `${familyOfText(address).toLowerCase()} ${isDirect ? 'direct' : 'multihop'}`)
  return [
    // Used by nodes without an IPv4 address.
    `router id 10.${Uint8Array.fromHex(digest(nodeName).slice(0, 6)).join('.')};`,
    'log stderr { fatal };',
    'graceful restart wait 10;',
    'protocol device {};',
    ...[...new Set(bfdKinds)].map((kind) => `protocol bfd bfd_${kind.replace(' ', '_')} { accept ${kind}; };`),
    ...families.map((family) =>
      block(`protocol static own_${family}`, [
        `${family.toLowerCase()};`,
        ...prefixesOf(announced, family).map((prefix) => `route ${prefix} blackhole;`),
      ]),
    ),
    // Without this protocol, BIRD never touches the kernel's routes.
    ...families
      .filter((family) => prefixesOf(imported, family).length > 0)
      .map((family) =>
        block(`protocol kernel kernel_${family}`, [
          'metric 4096; merge paths on; graceful restart on;',
          `${family.toLowerCase()} { import none; export where source = RTS_BGP && dest = RTD_UNICAST; };`,
        ]),
      ),
    ...neighbours.map((neighbour) => sessionText(neighbour, configuration)),
    '',
  ].join('\n')
}

function sessionText(neighbour: Neighbour, configuration: Configuration): string {
  const { address, own, remoteAsn, password, bfd, keepaliveSeconds, routerId = own.IPv4 } = neighbour
  const ownFamily = familyOfText(address)
  const connectSeconds = number(neighbour.connectSeconds)
  const carried = families.filter(
    (family) => family === ownFamily || (neighbour.isDualStack && (own[family] || family === 'IPv4')),
  )
  return block(`protocol bgp ${protocolName(neighbour.name)}`, [
    'debug { states };',
    routerId && `router id ${ip(routerId)};`,
    `local ${ip(own[ownFamily]!)} port ${listenPort} as ${number(neighbour.localAsn)};`,
    `neighbor ${ip(address)} port ${number(neighbour.port)} ${remoteAsn === 'external' ? 'external' : `as ${number(remoteAsn)}`};`,
    neighbour.isDirect ? 'direct;' : 'multihop;',
    'strict bind on; free bind on;',
    `hold time ${number(neighbour.holdSeconds)};`,
    keepaliveSeconds && `keepalive time ${number(keepaliveSeconds)};`,
    `connect delay time ${connectSeconds}; connect retry time ${Math.max(connectSeconds, 10)};`,
    // The pause doubles with each failure, which damps a flapping link.
    'error wait time 1, 30; error forget time 120;',
    `graceful restart ${neighbour.restartsGracefully ? 'on' : 'off'};`,
    password && `authentication md5; password "${readPassword('password', password)}";`,
    bfd && bfdText(bfd),
    ...carried.map((family) =>
      block(family.toLowerCase(), [
        own[family] ? `next hop address ${ip(own[family])};` : 'extended next hop on;',
        importText(prefixesOf(neighbour.imports, family), prefixesOf(configuration.protectedNetworks, family)),
        exportText(neighbour.name, configuration.announcements, family),
      ]),
    ),
  ])
}

const bfdText = ({ receiveMs, transmitMs, multiplier, isPassive }: Bfd): string =>
  `bfd { min rx interval ${number(receiveMs)} ms; min tx interval ${number(transmitMs)} ms; multiplier ${number(multiplier)}; passive ${isPassive ? 'on' : 'off'}; };`

/** In a prefix set, `+` adds the prefixes inside a network, and `-` those that contain it. */
function importText(allowed: string[], denied: string[]): string {
  if (allowed.length === 0) return 'import none;'
  return block(`import limit ${maxImportedRoutes} action block; import filter`, [
    denied.length > 0 && `if net ~ [ ${denied.map((prefix) => `${prefix}+, ${prefix}-`).join(', ')} ] then reject;`,
    `if net ~ [ ${allowed.map((prefix) => `${prefix}+`).join(', ')} ] then accept;`,
    'reject;',
  ])
}

/** A prefix of several advertisements gets all their communities and the highest preference. Learned routes are never passed on. */
function exportText(peer: string, announcements: Announcement[], family: Family): string {
  const rules = announcements
    .filter(({ peers }) => peers.length === 0 || peers.includes(peer))
    .sort((one, other) => one.localPref - other.localPref)
    .map(({ prefixes, communities, localPref }) => {
      const set = prefixesOf(prefixes, family)
      const actions = communities.map(
        (parts) =>
          `${parts.length === 2 ? 'bgp_community' : 'bgp_large_community'}.add((${parts.map(number).join(', ')}));`,
      )
      if (localPref > 0) actions.push(`bgp_local_pref = ${number(localPref)};`)
      return set.length > 0 && `if net ~ [ ${set.join(', ')} ] then { is_wanted = true; ${actions.join(' ')} }`
    })
  return block('export filter', [
    'bool is_wanted = false;',
    ...rules,
    'if is_wanted && source = RTS_STATIC then accept;',
    'reject;',
  ])
}
