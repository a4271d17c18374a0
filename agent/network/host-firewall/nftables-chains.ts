import { isIP } from 'node:net'
import {
  type AllowRule,
  familyOfRule,
  type Hook,
  type HostChain,
  type HostRule,
  type Placement,
  textOf,
} from './chain.ts'

/** A chain of nftables by its family, table and name; `iptables-nft` has its own in `ip filter`. */
export interface ChainPlace {
  family: string
  table: string
  chain: string
}

/** Statements and expressions of nft's JSON, as far as they are looked at. */
type Statement = Record<string, unknown>
interface Listed {
  chain?: { family: string; table: string; name: string; hook?: string; type?: string; policy?: string }
  table?: { flags?: string | string[] }
  rule?: { chain: string; handle: number; comment?: string; expr: Statement[] }
}

const listed = (json: string): Listed[] => (JSON.parse(json) as { nftables: Listed[] }).nftables

/** Chains of others at which the kernel asks whether a packet may pass, from `list chains`. */
export function filterChains(json: string, hook: Hook, isOwnTable: (name: string) => boolean): ChainPlace[] {
  return listed(json).flatMap(({ chain }) => {
    if (chain?.hook !== hook || chain.type !== 'filter' || isOwnTable(chain.table)) return []
    return ['ip', 'ip6', 'inet'].includes(chain.family)
      ? [{ family: chain.family, table: chain.table, chain: chain.name }]
      : []
  })
}

export interface HostTable {
  /** Only the process that made it may change it (`flags owner`). */
  isOwned: boolean
  /** Its chains see no packets. */
  isDormant: boolean
  chains: Map<string, HostChain>
}

/** A table from `list table`. `mark` is the comment of this instance's rules. */
export function readTable(json: string, mark: string): HostTable {
  const flags: string[] = []
  const chains = new Map<string, HostChain>()
  const all = listed(json)
  for (const { table, chain } of all) {
    flags.push(...[table?.flags ?? []].flat())
    if (chain) chains.set(chain.name, { name: chain.name, refusesRest: chain.policy === 'drop', rules: [] })
  }
  for (const { rule } of all) if (rule) chains.get(rule.chain)?.rules.push(readRule(rule, mark))
  return { isOwned: flags.includes('owner'), isDormant: flags.includes('dormant'), chains }
}

function readRule({ handle, comment, expr }: NonNullable<Listed['rule']>, mark: string): HostRule {
  // iptables-restore makes another kind of comment of it, whose text is not told.
  const isMarked = comment === mark || (comment === undefined && expr.some(isForeignComment))
  const allowRule = allowRuleOf(expr)
  const accepts = expr.some((one) => 'accept' in one) ? allowRule : undefined
  const to = (expr.at(-1)?.jump as { target: string } | undefined)?.target
  const jumps = allowRule && to !== undefined ? { allowRule, to } : undefined
  const own = isMarked && accepts ? textOf(accepts) : comment === mark ? 'unknown' : undefined
  return {
    id: `${handle}`,
    always: alwaysOf(expr),
    mayReturn: expr.some((one) => 'return' in one),
    accepts,
    jumps,
    closes: closedPorts(expr),
    hasSource: !expr.some(isRefusal) && expr.some(selectsSenders),
    own,
  }
}

interface Match {
  op: string
  left: { payload?: { protocol: string; field: string }; meta?: { key: string } }
  right: unknown
}

const matchOf = (statement: Statement) => statement.match as Match | undefined
const isRefusal = (one: Statement): boolean => 'drop' in one || 'reject' in one || extension(one)?.name === 'REJECT'

const isOfDevice = (match?: Match): boolean => ['iif', 'iifname'].includes(match?.left.meta?.key ?? '')

/** By address, or by an interface such as that of a VPN. Nearly every firewall accepts the loopback interface. */
function selectsSenders(statement: Statement): boolean {
  const match = matchOf(statement)
  return match?.left.payload?.field === 'saddr' || (isOfDevice(match) && match!.right !== 'lo')
}

function closedPorts(statements: Statement[]): HostRule['closes'] {
  if (!statements.some(isRefusal)) return undefined
  const found: Partial<HostRule['closes']> = {}
  for (const statement of statements.filter((one) => !isIdle(one) && !isRefusal(one))) {
    const { op, left, right } = matchOf(statement) ?? {}
    if (op !== '==') return undefined
    if (left?.payload?.field === 'dport') {
      found.protocol = left.payload.protocol
      found.ports = (right as { set?: unknown[] }).set ?? [right]
    } else if (isOfDevice(matchOf(statement))) found.device = String(right)
    else if (left?.meta?.key !== 'l4proto') return undefined
  }
  return found.ports && (found as HostRule['closes'])
}

const extension = (statement: Statement) => statement.xt as { type?: string; name?: string } | undefined
const isForeignComment = (statement: Statement): boolean => extension(statement)?.name === 'comment'
const isIdle = (statement: Statement): boolean =>
  'counter' in statement || 'log' in statement || isForeignComment(statement) || extension(statement)?.name === 'LOG'

/** Of a rule without a condition: its verdict. */
function alwaysOf(statements: Statement[]): HostRule['always'] {
  const [verdict, ...more] = statements.filter((statement) => !isIdle(statement))
  if (verdict === undefined || more.length > 0) return undefined
  if (isRefusal(verdict)) return 'refused'
  if ('accept' in verdict || 'return' in verdict) return 'passed'
  if ('jump' in verdict) return { jump: (verdict.jump as { target: string }).target }
  if ('goto' in verdict) return { goto: (verdict.goto as { target: string }).target }
  return undefined
}

/** The conditions of a rule that has no others than those of a passage. */
function allowRuleOf(statements: Statement[]): AllowRule | undefined {
  const allowRule: AllowRule = {}
  let hasProtocol = false
  for (const statement of statements) {
    if (isIdle(statement) || 'accept' in statement || 'jump' in statement) continue
    const match = matchOf(statement)
    if (match?.op !== '==' || match.left.payload === undefined) return undefined
    const { protocol, field } = match.left.payload
    const { prefix } = match.right as { prefix?: { addr: string; len: number } }
    const value = prefix ? `${prefix.addr}/${prefix.len}` : String(match.right)
    const isAddress = isIP(prefix?.addr ?? value) !== 0
    if (field === 'saddr' && isAddress) allowRule.source = value
    else if (field === 'daddr' && isAddress) allowRule.destination = value
    else if (field === 'dport' && (protocol === 'tcp' || protocol === 'udp')) {
      allowRule.protocol = protocol
      allowRule.port = Number(value)
    } else if (field === 'protocol') hasProtocol = true
    else return undefined
  }
  if (hasProtocol && allowRule.protocol === undefined) return undefined
  return allowRule
}

/** nft commands: such that iptables can read the rules, too. Undefined when nothing is to be done. */
export function placementScript(
  place: ChainPlace,
  { remove, add, before }: Placement,
  mark: string,
): string | undefined {
  const chain = `${place.family} ${place.table} ${place.chain}`
  const verb = before === undefined ? 'add' : 'insert'
  const position = before === undefined ? '' : ` position ${before}`
  const lines = [
    ...add.map(
      (allowRule) => `${verb} rule ${chain}${position} ${conditionOf(allowRule)} counter accept comment "${mark}"`,
    ),
    ...remove.map((id) => `delete rule ${chain} handle ${id}`),
  ]
  return lines.length === 0 ? undefined : `${lines.join('\n')}\n`
}

/** The matches of a rule for a passage, in nft's syntax. */
export function conditionOf({ source, destination, protocol, port }: AllowRule): string {
  const ip = familyOfRule({ source, destination }) === 'IPv6' ? 'ip6' : 'ip'
  const parts = [
    source && `${ip} saddr ${source}`,
    destination && `${ip} daddr ${destination}`,
    protocol && `${protocol} dport ${port}`,
  ]
  return parts.filter(Boolean).join(' ')
}
