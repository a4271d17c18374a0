import { joinHostPort } from '../address/address.ts'
import type { Endpoint, Frontend } from '../address/frontend.ts'
import { choiceMark, choiceMask, type Kind, kinds, masqueradeMark } from './layout.ts'

/** One element of a map or set; sets have no value. */
export interface Element {
  map: string
  key: string
  value?: string
}

export interface Chain {
  name: string
  rules: string[]
}

/** What one frontend puts into the table. Chains are shared by all frontends of the same shape. */
export interface Rendered {
  elements: Element[]
  /** In the order in which they must be made: each refers only to earlier ones. */
  chains: Chain[]
}

/** All frontends of a service share one list, so that its text is built once. */
const allowedFromChains = new WeakMap<string[], Chain>()

export function render(frontend: Frontend): Rendered {
  const rendered = renderEndpoints(frontend)
  const { address, protocol, port, allowedFrom } = frontend
  if (address === undefined || allowedFrom === undefined) return rendered
  const chain = allowedFromChains.getOrInsertComputed(allowedFrom, allowedFromChain)
  const element = { map: 'address-guarded', key: `${address} . ${protocol} . ${port}`, value: `goto ${chain.name}` }
  return { elements: [...rendered.elements, element], chains: [...rendered.chains, chain] }
}

function allowedFromChain(networks: string[]): Chain {
  const others = networks.length === 0 ? '' : `ip saddr != { ${networks.join(', ')} } `
  return { name: `allowed-from-${textHash(networks.join())}`, rules: [`${others}drop`] }
}

const textHash = (text: string): string => Bun.hash(text).toString(16)

function renderEndpoints(frontend: Frontend): Rendered {
  const kind = frontend.address === undefined ? kinds.port : kinds.address
  const key = `${frontend.address === undefined ? '' : `${frontend.address} . `}${frontend.protocol} . ${frontend.port}`
  const local = frontend.scope === 'external-local' ? (frontend.localEndpoints ?? []) : []
  const all = [...frontend.endpoints, ...local]
  if (all.length === 0 && frontend.own === undefined) {
    if (frontend.dropWhenEmpty) return { elements: [{ map: `${kind.name}-services`, key, value: 'drop' }], chains: [] }
    return { elements: [{ map: `${kind.name}-refused`, key }], chains: [] }
  }
  const chains = chainsFor(frontend, kind, local.length)
  if (frontend.onlyFrom) chains.push(onlyFromChain(frontend.onlyFrom, chains.at(-1)!.name))
  const elements: Element[] = [
    { map: `${kind.name}-services`, key, value: `${frontend.onlyFrom ? 'jump' : 'goto'} ${chains.at(-1)!.name}` },
  ]
  elements.push(...(frontend.affinitySeconds ? stickyElements(kind, key, all) : endpointElements(kind, key, all)))
  for (const address of new Set(all.filter((endpoint) => endpoint.isLocal).map((endpoint) => endpoint.address)))
    elements.push({ map: 'hairpin', key: `${address} . ${address}` })
  if (frontend.isOfFurtherRange) elements.push({ map: 'further-services', key: frontend.address! })
  return { elements, chains }
}

function endpointElements(kind: Kind, key: string, endpoints: Endpoint[]): Element[] {
  return endpoints.map(({ address, port }, index) => ({
    map: `${kind.name}-endpoints`,
    key: `${key} . ${choiceMark + index}`,
    value: `${address} . ${port}`,
  }))
}

/** With affinity the choice is remembered by the endpoint's identity, which outlives a change of the others' indexes. */
function stickyElements(kind: Kind, key: string, endpoints: Endpoint[]): Element[] {
  const identities = new Map<string, number>()
  const taken = new Set<number>()
  return endpoints.flatMap(({ address, port }, index) => {
    const value = `${address} . ${port}`
    const known = identities.get(value)
    let identity = known ?? identityOf(value)
    if (known === undefined) {
      while (taken.has(identity)) identity = markOf(identity + 1)
      taken.add(identity)
      identities.set(value, identity)
    }
    const choice = {
      map: `${kind.name}-sticky-choices`,
      key: `${key} . ${choiceMark + index}`,
      value: String(identity),
    }
    if (known !== undefined) return [choice]
    return [choice, { map: `${kind.name}-sticky-endpoints`, key: `${key} . ${identity}`, value }]
  })
}

/** FNV-1a within the choice mark: the same endpoint has the same identity on every node and after a restart. */
function identityOf(text: string): number {
  let hash = 0x811c9dc5
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193)
  return markOf(hash)
}

const markOf = (number: number): number => ((number & ~choiceMask) | choiceMark) >>> 0

interface Pick {
  /** How many endpoints, and the index of the first. */
  count: number
  offset: number
  masquerades: boolean
  affinitySeconds?: number
  /** The fields of the packet whose hash chooses the endpoint. Without them, the choice is random. */
  hashed?: keyof typeof hashedFields
}

const hashedFields = { flow: 'ip saddr . th sport', client: 'ip saddr' }

/**
 * An outside address can move to a node that knows neither a UDP flow nor a client's affinity. All nodes have the endpoints
 * in the same order, so with a hash that node chooses the same one. TCP connections are forwarded to their former node instead.
 */
function hashedOf({ address, scope, protocol, affinitySeconds }: Frontend): Pick['hashed'] {
  if (address === undefined || scope !== 'external') return undefined
  return affinitySeconds !== undefined ? 'client' : protocol === 'udp' ? 'flow' : undefined
}

function chainsFor(frontend: Frontend, kind: Kind, localCount: number): Chain[] {
  const { affinitySeconds, endpoints, scope } = frontend
  const pick = (count: number, offset: number, masquerades: boolean) =>
    pickChain(kind, { count, offset, masquerades, affinitySeconds, hashed: hashedOf(frontend) })
  if (frontend.own !== undefined) {
    const fallbacks = endpoints.length === 0 ? [] : [pick(endpoints.length, 0, false)]
    return [...fallbacks, ownChain(frontend, frontend.own, fallbacks[0]?.name)]
  }
  if (scope !== 'external-local') return [pick(endpoints.length, 0, scope === 'external')]
  const chains: Chain[] = []
  const rules: string[] = []
  if (endpoints.length > 0) {
    const inside = pick(endpoints.length, 0, false)
    const ownHost = pick(endpoints.length, 0, true)
    chains.push(inside, ownHost)
    rules.push(`ip saddr @cluster-networks goto ${inside.name}`, `fib saddr type local goto ${ownHost.name}`)
  }
  if (localCount > 0) {
    const outside = pick(localCount, endpoints.length, false)
    chains.push(outside)
    rules.push(`goto ${outside.name}`)
  } else {
    rules.push('drop')
  }
  const name = [kind.name, 'local', endpoints.length, localCount, affinitySeconds].filter((part) => part !== undefined)
  return [...chains, { name: name.join('-'), rules }]
}

const onlyFromChain = (networks: string[], chain: string): Chain => ({
  name: `${chain}-only-from-${textHash(networks.join())}`,
  rules: [`ip saddr { ${networks.join(', ')} } goto ${chain}`],
})

/**
 * To this node's own process, if it listens. The kernel looks for the socket by the packet's own header, so that this is
 * sent on for a moment; a rule ends where nobody listens, hence the mark.
 */
function ownChain(frontend: Frontend, own: { address: string; port: number }, fallbacks: string | undefined): Chain {
  const { protocol, port } = frontend
  const toOwn = `meta l4proto ${protocol} dnat ip to ${joinHostPort(own.address, own.port)}`
  const isThere = `meta mark set ${choiceMark}`
  return {
    name: ['own', protocol, port, own.port, fallbacks].filter((part) => part !== undefined).join('-'),
    rules: [
      // Of what leaves this node by itself the sender's socket would be found.
      `fib saddr type local ${toOwn}`,
      `ip daddr set ${own.address} ${protocol} dport set ${own.port} socket wildcard 0 ${isThere}`,
      `ip daddr set ${frontend.address} ${protocol} dport set ${port}`,
      `meta mark ${choiceMark} ${toOwn}`,
      fallbacks === undefined ? 'drop' : `goto ${fallbacks}`,
    ],
  }
}

function pickChain(kind: Kind, { count, offset, masquerades, affinitySeconds, hashed }: Pick): Chain {
  const parts = [kind.name, 'pick', count, offset, affinitySeconds, masquerades ? 'masquerade' : undefined, hashed]
  const name = parts.filter((part) => part !== undefined).join('-')
  const { packetKey } = kind
  // Without a seed, each node would get a random one.
  const index = hashed ? `jhash ${hashedFields[hashed]} mod ${count} seed 0x1` : `numgen random mod ${count}`
  const choose = `meta mark set ${index} offset ${choiceMark + offset}`
  const rules = masquerades ? [`ct mark set ct mark or ${masqueradeMark}`] : []
  if (affinitySeconds === undefined) {
    rules.push(choose, `goto ${kind.name}-to-endpoints`)
    return { name, rules }
  }
  const client = `ip saddr . ${packetKey}`
  const remembered = `${kind.name}-affinity`
  const toChosen = `jump ${kind.name}-to-sticky-endpoints`
  // A lookup that misses ends its rule: an unknown client, or one whose endpoint is gone, falls through to a new choice.
  // `update` prolongs an element but never changes its value, hence the `delete`.
  rules.push(
    `meta mark set ${client} map @${remembered} update @${remembered} { ${client} timeout ${affinitySeconds}s : meta mark } ${toChosen}`,
    choose,
    `meta mark set ${packetKey} . meta mark map @${kind.name}-sticky-choices`,
    `delete @${remembered} { ${client} : meta mark }`,
    `update @${remembered} { ${client} timeout ${affinitySeconds}s : meta mark }`,
    toChosen,
  )
  return { name, rules }
}
