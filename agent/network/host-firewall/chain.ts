import { contains, parseCidr } from '../address/address.ts'

/** Where packets are asked for: on their way through this host, and to it. */
export type Hook = 'forward' | 'input'

export const hooks: readonly Hook[] = ['forward', 'input']

/** What the host's firewall must let through: packets for which all of these hold. */
export interface AllowRule {
  /** Networks or addresses. */
  source?: string
  destination?: string
  protocol?: 'tcp' | 'udp'
  port?: number
}

/** A rule of the host's firewall, as far as it matters here. */
export interface HostRule {
  /** By which it is named in commands. */
  id: string
  /** Of rules without a condition: what becomes of every packet that comes to it. */
  always?: 'refused' | 'passed' | { jump: string } | { goto: string }
  /** Some packets go back from here to where the chain was jumped to. */
  mayReturn?: boolean
  /** Of rules that accept, with no other conditions than those of a passage. */
  accepts?: AllowRule
  /** Of rules that jump, with no other conditions than those of a passage. */
  jumps?: { passage: AllowRule; to: string }
  /** Of rules that Skein made: what they let through, as `textOf` says it. */
  own?: string
}

export interface HostChain {
  /** As people name it, and as rules that jump to it do. */
  name: string
  /** What its policy does with packets that come to its end. */
  refusesRest: boolean
  rules: HostRule[]
}

/** The same text for the same passage. */
export const textOf = ({ source, destination, protocol, port }: AllowRule): string =>
  [source && `from ${source}`, destination && `to ${destination}`, protocol, port]
    .filter((part) => part !== undefined && part !== '')
    .join(' ')

export interface Placement {
  /** Ids of rules that are not wanted, or stand where they have no effect. */
  remove: string[]
  add: AllowRule[]
  /** The id of the rule before which they are added; undefined: at the end. */
  before?: string
}

/**
 * How passages get through a chain: an accept in another table cannot undo a drop, so that they stand in the chain that
 * drops, as its last exceptions, behind whatever else the host's own rules refuse. A chain that refuses nothing needs none.
 */
export function placementIn(chain: HostChain, others: ReadonlyMap<string, HostChain>, wanted: AllowRule[]): Placement {
  const end = chain.rules.findIndex((rule) => refuses(rule, others))
  const needed =
    end >= 0 || chain.refusesRest ? new Map(wanted.map((passage) => [textOf(passage), passage])) : new Map()
  const remove: string[] = []
  for (const [index, { id, own }] of chain.rules.entries()) {
    if (own === undefined) continue
    if ((end < 0 || index < end) && needed.delete(own)) continue
    remove.push(id)
  }
  return { remove, add: [...needed.values()], before: end < 0 ? undefined : chain.rules[end]!.id }
}

/** Those of the passages that a chain refuses as it stands: for chains that Skein cannot change. */
export function refusedBy(chain: HostChain, others: ReadonlyMap<string, HostChain>, wanted: AllowRule[]): AllowRule[] {
  const end = chain.rules.findIndex((rule) => refuses(rule, others))
  if (end < 0 && !chain.refusesRest) return []
  const accepted: AllowRule[] = []
  const visited = new Set([chain.name])
  const visit = (rules: HostRule[]): void => {
    for (const { accepts, always } of rules) {
      if (accepts) accepted.push(accepts)
      if (always === undefined) continue
      if (typeof always === 'string') return
      const next = 'jump' in always ? always.jump : always.goto
      if (!visited.has(next)) {
        visited.add(next)
        visit(others.get(next)?.rules ?? [])
      }
      if ('goto' in always) return
    }
  }
  visit(end < 0 ? chain.rules : chain.rules.slice(0, end + 1))
  return wanted.filter((passage) => !accepted.some((wider) => covers(wider, passage)))
}

/** Whether all packets of the passage are among those of the wider one. */
export function covers(wider: AllowRule, passage: AllowRule): boolean {
  const isSocket = wider.protocol === undefined || (wider.protocol === passage.protocol && wider.port === passage.port)
  return isSocket && includes(wider.source, passage.source) && includes(wider.destination, passage.destination)
}

function includes(wider: string | undefined, network: string | undefined): boolean {
  if (wider === undefined || network === undefined) return wider === undefined
  const [outer, inner] = [wider, network].map((text) => parseCidr(text.includes('/') ? text : `${text}/32`))
  return outer!.prefixLength <= inner!.prefixLength && contains(outer!, inner!.address)
}

/** Whether no packet gets past a rule, and none that comes to it is let through for certain. */
function refuses(
  { always }: HostRule,
  chains: ReadonlyMap<string, HostChain>,
  passed: readonly string[] = [],
): boolean {
  if (always === undefined || always === 'passed') return false
  if (always === 'refused') return true
  const name = 'jump' in always ? always.jump : always.goto
  if (passed.includes(name)) return false
  for (const rule of chains.get(name)?.rules ?? []) {
    if (rule.always === 'passed' || rule.mayReturn) return false
    if (refuses(rule, chains, [...passed, name])) return true
  }
  return false
}
