import { addressOf, contains, type Family, familyOfText, hostCidr, parseCidr } from '../address/address.ts'

/** The netfilter hooks for forwarded packets and for packets to this host. */
export type Hook = 'forward' | 'input'

export const hooks: readonly Hook[] = ['forward', 'input']

/** Traffic that the host's firewall must accept: packets that match all of these fields. */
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
  /** For a rule without conditions: its verdict on every packet. */
  always?: 'refused' | 'passed' | { jump: string } | { goto: string }
  /** Some packets go back from here to where the chain was jumped to. */
  mayReturn?: boolean
  /** For an accept rule whose conditions fit an `AllowRule`. */
  accepts?: AllowRule
  /** For a jump rule whose conditions fit an `AllowRule`. */
  jumps?: { allowRule: AllowRule; to: string }
  /** For a rule that refuses these ports to every sender, or to every sender on one interface. */
  closes?: { protocol: string; ports: unknown[]; device?: string }
  /** It treats some senders differently, so a later refusal may be meant for strangers. */
  hasSource?: boolean
  /** For a rule that Skein added: the traffic that it accepts, as `textOf` formats it. */
  own?: string
}

export interface HostChain {
  /** As people name it, and as rules that jump to it do. */
  name: string
  /** Whether the chain's policy drops the packets that reach its end. */
  refusesRest: boolean
  rules: HostRule[]
}

/** A canonical text for an allow rule. */
export const textOf = ({ source, destination, protocol, port }: AllowRule): string =>
  [source && `from ${source}`, destination && `to ${destination}`, protocol, port]
    .filter((part) => part !== undefined && part !== '')
    .join(' ')

/** Undefined for a rule without addresses, which applies to both families. */
export function familyOfRule({ source, destination }: AllowRule): Family | undefined {
  const address = source || destination
  return address ? familyOfText(address) : undefined
}

/** The rules that belong in a chain which sees one family, or both if `family` is undefined. */
export const rulesOfFamily = (allowRules: AllowRule[], family: Family | undefined): AllowRule[] =>
  allowRules.filter((allowRule) => family === undefined || (familyOfRule(allowRule) ?? family) === family)

export interface Placement {
  /** Ids of rules that are not wanted, or stand where they have no effect. */
  remove: string[]
  add: AllowRule[]
  /** The id of the rule before which they are added; undefined: at the end. */
  before?: string
}

/**
 * Plans where to put the allow rules in a chain. An accept in another table cannot undo a drop, so the rules go into
 * the chain that drops, after the host's own specific refusals. A chain that refuses nothing needs no rules.
 * @param isKept whether one of Skein's rules stays although it is not wanted
 */
export function placementIn(
  chain: HostChain,
  others: ReadonlyMap<string, HostChain>,
  wanted: AllowRule[],
  isKept?: (rule: string) => boolean,
): Placement {
  const end = chain.rules.findIndex((rule) => refuses(rule, others))
  const needed =
    end >= 0 || chain.refusesRest ? new Map(wanted.map((allowRule) => [textOf(allowRule), allowRule])) : new Map()
  const remove: string[] = []
  for (const [index, { id, own }] of chain.rules.entries()) {
    if (own === undefined) continue
    if ((end < 0 || index < end) && needed.delete(own)) continue
    if (isKept?.(own) && !wanted.some((allowRule) => textOf(allowRule) === own)) continue
    remove.push(id)
  }
  return { remove, add: [...needed.values()], before: end < 0 ? undefined : chain.rules[end]!.id }
}

/** The allow rules whose traffic this chain currently refuses. Used for chains that Skein cannot change. */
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
  return wanted.filter((allowRule) => !accepted.some((wider) => covers(wider, allowRule)))
}

/**
 * The allow rules whose port the host closes to everybody with a rule of its own. Skein reports that, and does not override it.
 * @param uplinks the host's interfaces to its networks. With several, a rule for one of them is a deliberate restriction.
 */
export function closedBy(
  chain: HostChain,
  others: ReadonlyMap<string, HostChain>,
  wanted: AllowRule[],
  uplinks: readonly string[],
): AllowRule[] {
  const visited = new Set([chain.name])
  const inOrder = ({ rules }: HostChain): HostRule[] =>
    rules.flatMap((rule) => {
      const next = typeof rule.always === 'object' ? others.get(Object.values(rule.always)[0]!) : undefined
      if (!next || visited.has(next.name)) return rule
      visited.add(next.name)
      return inOrder(next)
    })
  const rules = inOrder(chain).filter(({ own }) => own === undefined)
  return wanted.filter((allowRule) => {
    const isClosing = ({ closes }: HostRule): boolean =>
      closes !== undefined &&
      closes.protocol === allowRule.protocol &&
      closes.ports.includes(allowRule.port) &&
      (closes.device === undefined || uplinks.join() === closes.device)
    const isOpening = ({ accepts, hasSource }: HostRule) => hasSource || (accepts && covers(accepts, allowRule))
    const first = rules.find((rule) => isClosing(rule) || isOpening(rule))
    return first !== undefined && isClosing(first)
  })
}

/** Whether the wider rule matches every packet that the other rule matches. */
export function covers(wider: AllowRule, allowRule: AllowRule): boolean {
  const isSocket =
    wider.protocol === undefined || (wider.protocol === allowRule.protocol && wider.port === allowRule.port)
  return isSocket && includes(wider.source, allowRule.source) && includes(wider.destination, allowRule.destination)
}

function includes(wider: string | undefined, network: string | undefined): boolean {
  if (wider === undefined || network === undefined) return wider === undefined
  const [outer, inner] = [wider, network].map((text) =>
    text.includes('/') ? parseCidr(text) : hostCidr(addressOf(text)),
  )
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
