import type { NodeId } from '../../raft/entry.ts'
import type { Message } from '../../raft/message.ts'
import { CborReader, CborWriter } from './cbor.ts'
import { Damaged } from './damaged.ts'
import { UpgradeNeeded } from './feature-level.ts'
import {
  always,
  count,
  entries,
  type Field,
  flag,
  oneOf,
  optional,
  placedConfiguration,
  position,
  snapshot,
} from './fields.ts'

/** First byte of every encoded message. A change that an older build would get wrong needs a new number. */
const format = 1

type Type = Message['type']
type Body<T extends Type> = Omit<Extract<Message, { type: T }>, 'type' | 'from' | 'to' | 'term' | 'isRoutine'>
type Layouts = { [T in Type]: { [field in keyof Body<T>]-?: Field<Body<T>[field]> } }

/** Only `snapshot` has a meaning. The other fields keep its place in the wire format. */
const installSnapshot = {
  transfer: always(0),
  snapshot,
  offsetBytes: always(0),
  data: always(new Uint8Array()),
  done: always(true),
}

const announcement = {
  nextTicks: optional(count),
  response: oneOf<'routine' | 'none'>('routine', 'none'),
  stallTicks: optional(count),
}

/**
 * Every type's fields beside its term; sender and receiver are those of the link. The order of types and of fields is
 * the wire format: append only.
 */
const layouts: Layouts = {
  'pre-vote': { nextTerm: count, last: position },
  'pre-vote-response': { nextTerm: count, granted: flag },
  'request-vote': { last: position, transfer: flag },
  vote: { granted: flag },
  append: { previous: position, entries: entries, commit: count },
  'append-accepted': { match: count, mayLag: optional(flag), isNonVoter: optional(flag) },
  'append-rejected': { rejected: count, hint: position },
  'stale-term': {},
  heartbeat: { commit: count, round: count, ...announcement },
  'heartbeat-response': { round: count },
  'timeout-now': {},
  'read-index': { incarnation: count, ticket: count },
  'read-index-response': { incarnation: count, ticket: count, index: count },
  'install-snapshot': installSnapshot,
  feed: { elsewhere: flag, commit: count, configuration: placedConfiguration, ...announcement },
  fed: { isFed: flag, match: count, configurationIndex: count },
  alarm: {},
  probe: {},
  'not-leader': {},
}

/** By their numbers on the wire. */
const types: (Type | undefined)[] = Object.keys(layouts) as Type[]
// This number is unused.
types.splice(14, 0, undefined)
const fieldsOf = new Map(
  Object.entries(layouts).map(([type, fields]) => [type, Object.entries(fields) as [string, Field<unknown>][]]),
)

const writer = new CborWriter()

/** A record whose structure is the type's number; its first field is the term. */
export function encodeMessage(message: Message): Uint8Array {
  const fields = fieldsOf.get(message.type)!
  const values = message as unknown as Record<string, unknown>
  const length = fields.findLastIndex(([name, field]) => !field.isOptional || values[name] !== undefined) + 1
  writer.begin()
  writer.byte(format)
  writer.record(types.indexOf(message.type), length + 1)
  writer.number(message.term)
  for (const [name, field] of fields.slice(0, length)) writer.value(field.encode(values[name]))
  return writer.take()
}

/**
 * `from` and `to` are the ends of the link it came over. Throws Damaged or UpgradeNeeded.
 */
export function decodeMessage(encoded: Uint8Array, from: NodeId, to: NodeId): Message {
  if (encoded[0] === undefined || encoded[0] === 0) throw new Damaged('an empty Raft message')
  if (encoded[0] > format) throw new UpgradeNeeded('a Raft message', encoded[0])
  const { type, values } = recordIn(encoded)
  const message: Record<string, unknown> = { type, from, to, term: count.decode(values[0], 'term') }
  for (const [at, [name, field]] of fieldsOf.get(type)!.entries()) {
    const value = field.decode(values[at + 1], name)
    if (value !== undefined) message[name] = value
  }
  return message as unknown as Message
}

/** The term and the fields; what a later release added to them is left out. */
function recordIn(encoded: Uint8Array): { type: Type; values: unknown[] } {
  try {
    const reader = new CborReader(encoded, 1)
    const structure = reader.structure()
    const type = types[structure]
    if (type === undefined) throw new Error(`unknown type ${structure}`)
    const fields = fieldsOf.get(type)!
    const required = fields.findLastIndex(([, field]) => !field.isOptional) + 2
    const sent = required + reader.record(structure, required)
    const length = Math.min(sent, fields.length + 1)
    const values = Array.from({ length }, () => reader.value())
    reader.skip(sent - length)
    reader.end()
    return { type, values }
  } catch (error) {
    throw new Damaged(`a Raft message: ${(error as Error).message}`)
  }
}
