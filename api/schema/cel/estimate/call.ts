/**
 * What a call will cost, by how large its arguments can be. Upstream: checker/cost.go and ext/ of cel-go,
 * pkg/cel/library/cost.go of k8s.io/apiserver.
 */
import type { Overload } from '../functions.ts'
import type { Node } from '../node.ts'
import type { CelType } from '../type.ts'
import { fixed, most, plus, type Range, scaled, times } from './range.ts'

export interface Argument {
  node: Node
  type: CelType
  size: Range
  /** Of what is in a list. */
  itemSize(): Range
}

/** Beside the cost of its arguments. */
export interface Estimate {
  cost: Range
  /** Of the result. */
  size?: Range
}

type Estimator = (args: Argument[], way: Overload) => Estimate | undefined

const walk = (size: Range) => scaled(size, 0.1)
const one: Estimator = () => ({ cost: fixed(1) })
const first: Estimator = ([a]) => ({ cost: walk(a!.size) })
const firstKept: Estimator = ([a]) => ({ cost: walk(a!.size), size: a!.size })
const isText = ({ name }: CelType) => name === 'string' || name === 'bytes'

const searched = (text: Range, pattern: Range) => times(walk(plus(text, fixed(1))), scaled(pattern, 0.25))

const selector: Estimator = ([, text]) => ({
  cost: plus(plus(fixed(10), walk(text!.size)), scaled(scaled(text!.size, 0.5), 50)),
})

const compared: Estimator = ([list]) => {
  const item = list!.type.params[0]
  if (!item) return { cost: walk(list!.size) }
  return { cost: times(list!.size, isText(item) ? plus(fixed(1), walk(list!.itemSize())) : fixed(1)) }
}

const replaced: Estimator = ([text, old, by]) => {
  const [size, from, to] = [text!.size, old!.size, by!.size]
  const longest =
    from[0] === 0 ? [size[1] + 1, size[1]] : to[1] <= from[0] ? [0, size[1]] : [Math.ceil(size[1] / from[0]), 0]
  const least =
    from[1] === 0 ? [size[0] + 1, size[0]] : from[1] <= to[0] ? [0, size[0]] : [Math.ceil(size[0] / from[1]), 0]
  const count: Range = [Math.min(least[0]!, most), Math.min(longest[0]!, most)]
  const kept: Range = [least[1]!, longest[1]!]
  return { cost: scaled(size, 0.2), size: plus(times(count, to), kept) }
}

const split: Estimator = ([text, , limit]) => {
  const known =
    limit?.node.kind === 'literal' && typeof limit.node.value === 'bigint' ? Number(limit.node.value) : undefined
  return { cost: scaled(text!.size, 0.2), size: [0, known === undefined ? text!.size[1] : known < 0 ? most : known] }
}

const joined: Estimator = ([list, separator]) => {
  let size: Range = list!.type.params[0] ? times(list!.size, list!.itemSize()) : fixed(0)
  if (separator) {
    const between: Range = [Math.max(0, list!.size[0] - 1), Math.max(0, list!.size[1] - 1)]
    size = plus(size, times(separator.size, between))
  }
  return { cost: walk(size), size }
}

const found: Estimator = ([text, pattern]) => ({
  cost: searched(text!.size, pattern!.size),
  size: [0, text!.size[1]],
})

const address: Range = [4, 16]
const parsed = (argument: Argument, way: Overload) => (way.args[1]!.name === 'string' ? walk(argument.size) : fixed(0))

/** Where the name decides. */
const byName: Record<string, Estimator | undefined> = {
  check: () => ({ cost: fixed(350_000) }),
  fieldSelector: selector,
  labelSelector: selector,
  isSorted: compared,
  sum: compared,
  max: compared,
  min: compared,
  indexOf: compared,
  lastIndexOf: compared,
  url: firstKept,
  'jsonpatch.escapeKey': firstKept,
  lowerAscii: firstKept,
  upperAscii: firstKept,
  substring: firstKept,
  trim: firstKept,
  replace: replaced,
  split,
  join: joined,
  find: found,
  findAll: found,
  cidr: first,
  isIP: first,
  isCIDR: first,
  quantity: first,
  isQuantity: first,
  semver: first,
  isSemver: first,
  ip: (args, way) => (way.isMember ? { cost: fixed(1) } : first(args, way)),
  'ip.isCanonical': ([a]) => ({ cost: scaled(a!.size, 0.2) }),
  containsIP: ([, ip], way) => ({ cost: plus(walk(plus(address, address)), parsed(ip!, way)) }),
  containsCIDR: ([, range], way) => ({
    cost: plus(plus(plus(walk(plus(address, address)), walk(address)), fixed(1)), parsed(range!, way)),
  }),
  validate: ([, text]) => ({ cost: scaled(walk(text!.size), 128 * 0.25) }),
}

const made = (factor: number, size: Range): Estimate => ({ cost: plus(scaled(size, factor), fixed(11)), size })

function literalInt({ node }: Argument, otherwise: number): number {
  if (node.kind !== 'literal' || node.type !== 'int') return otherwise
  return Math.max(0, Number(node.value))
}

const sets =
  (factor: number): Estimator =>
  ([a, b]) => ({ cost: plus(scaled(times(a!.size, b!.size), factor), fixed(1)) })

const sorted = (by: Argument, way: Overload): Estimate =>
  made(isText(way.args.at(-1)!.params[0]!) ? 2.1 : 2, times(by.size, by.size))

const equal: Estimator = ([a, b]) => {
  const [left, right] = [a!.type, b!.type]
  const isOwn = left.name === right.name && /^(?:net\.|kubernetes\.)/.test(left.name)
  if (isOwn && left.name === 'kubernetes.NamedFormat') return { cost: [1, 7] }
  if (isOwn && left.name !== 'kubernetes.URL') return { cost: fixed(1) }
  return smaller([a!, b!])
}

function smaller([a, b]: Argument[]): Estimate {
  const least = Math.min(a!.size[1], b!.size[1])
  return { cost: walk([least > 0 ? 1 : 0, least]) }
}

const ordered: Estimator = (args, way) => (isText(way.args[0]!) ? smaller(args) : undefined)

const added: Estimator = ([a, b], way) => {
  const { name } = way.args[0]!
  const size = plus(a!.size, b!.size)
  if (name === 'list') return { cost: fixed(1), size }
  return isText(way.args[0]!) ? { cost: walk(size), size } : undefined
}

/** Upstream reckons around the end of its 64 bits. */
const wrapped = (value: number) => (value < 0 ? value + most : value > most ? value % most : value)

/** Where the way to call it decides too. */
const byWay: Record<string, Estimator | undefined> = {
  slice: ([list, start, end]) => made(1, fixed(wrapped(literalInt(end!, list!.size[1]) - literalInt(start!, 0)))),
  'lists.range': ([count]) => made(1, fixed(literalInt(count!, most))),
  reverse: ([list]) => made(1, list!.size),
  flatten: ([list, depth]) => made(depth ? literalInt(depth, most) : 1, list!.size),
  distinct: ([list]) => made(2, times(list!.size, list!.size)),
  sort: ([list], way) => sorted(list!, way),
  '@sortByAssociatedKeys': ([, keys], way) => sorted(keys!, way),
  'sets.contains': sets(1),
  'sets.intersects': sets(1),
  'sets.equivalent': sets(2),
  format: first,
  bytes: ([from], way) =>
    way.args[0]!.name === 'string' ? { cost: walk(from!.size), size: [from!.size[0], from!.size[1] * 4] } : undefined,
  string: ([from], way) =>
    way.args[0]!.name === 'bytes'
      ? { cost: walk(from!.size), size: [Math.floor(from!.size[0] / 4), from!.size[1]] }
      : undefined,
  'strings.quote': ([text]) => ({ cost: walk(text!.size), size: [text!.size[0] + 2, wrapped(text!.size[1] * 2 + 2)] }),
  startsWith: ([, part]) => ({ cost: walk(part!.size) }),
  endsWith: ([, part]) => ({ cost: walk(part!.size) }),
  '@in': ([, list], way) => (way.args[1]!.kind === 'list' ? { cost: list!.size } : undefined),
  // Called as matches(text, pattern), it costs as little as any.
  matches: ([text, pattern], way) => (way.isMember ? { cost: searched(text!.size, pattern!.size) } : undefined),
  contains: ([text, part]) => ({ cost: times(walk(text!.size), walk(part!.size)) }),
  '_==_': equal,
  '_!=_': ([a, b]) => smaller([a!, b!]),
  '_+_': added,
  '_<_': ordered,
  '_<=_': ordered,
  '_>_': ordered,
  '_>=_': ordered,
}

export function estimateCall(name: string, args: Argument[], way: Overload): Estimate {
  return byWay[name]?.(args, way) ?? byName[name]?.(args, way) ?? one(args, way)!
}
