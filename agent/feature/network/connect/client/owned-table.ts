/** A small nftables client over netlink. The numbers are those of linux/netfilter/nf_tables.h. */
import { concatenate, encodeAttributes, flags, nested, text } from '../../../../network/netlink/message.ts'
import { families, NetlinkSocket } from '../../../../network/netlink/socket.ts'

/** One or more encoded expressions of a rule. */
export type Expression = Uint8Array

/** Attributes by number. A number is encoded in 32 bits, big-endian. */
type Fields = { [attribute: number]: number | string | Uint8Array | Fields }

function encode(fields: Fields): Uint8Array {
  return encodeAttributes(
    Object.entries(fields).map(([key, value]) => {
      const type = Number(key)
      if (typeof value === 'string') return [type, text(value)]
      if (typeof value === 'number') return [type, Uint8Array.of(value >> 24, value >> 16, value >> 8, value)]
      return value instanceof Uint8Array ? [type, value] : [type | nested, encode(value)]
    }),
  )
}

const register = 1
const expression = (name: string, fields: Fields): Expression => encode({ 1: { 1: name, 2: fields } })
const load = (value: Uint8Array) => expression('immediate', { 1: register, 2: { 1: value } })
const equals = (value: Uint8Array) => expression('cmp', { 1: register, 2: 0, 3: { 1: value } })
const metaIs = (key: number, value: number) =>
  concatenate(expression('meta', { 1: register, 2: key }), equals(Uint8Array.of(value)))
const zoneBytes = (zone: number) => new Uint8Array(Uint16Array.of(zone).buffer)
const [zoneKey, originalDirection] = [17, Uint8Array.of(0)]

export const familyIs = (family: 'IPv4' | 'IPv6'): Expression => metaIs(15, family === 'IPv4' ? 2 : 10)
export const protocolIs = (protocol: 'tcp' | 'udp'): Expression => metaIs(16, protocol === 'tcp' ? 6 : 17)

/** Compares at most 16 bytes at an offset below 256. */
export function bytesAre(
  header: 'network' | 'transport',
  offset: number,
  value: Uint8Array,
  mask: Uint8Array = value.map(() => 255),
): Expression {
  const { length } = value
  return concatenate(
    expression('payload', { 1: register, 2: header === 'network' ? 1 : 2, 3: offset, 4: length }),
    expression('bitwise', { 1: register, 2: register, 3: length, 4: { 1: mask }, 5: { 1: new Uint8Array(length) } }),
    equals(value.map((byte, index) => byte & mask[index]!)),
  )
}

/** The conntrack zone, in the original direction only. */
export const zoneIs = (zone: number): Expression =>
  concatenate(expression('ct', { 1: register, 2: zoneKey, 3: originalDirection }), equals(zoneBytes(zone)))
export const setZone = (zone: number): Expression =>
  concatenate(load(zoneBytes(zone)), expression('ct', { 2: zoneKey, 3: originalDirection, 4: register }))

/** To a port of the loopback address. */
export const redirect = (port: number): Expression =>
  concatenate(load(Uint8Array.of(port >> 8, port)), expression('redir', { 1: register }))
const verdict = (fields: Fields) => expression('immediate', { 1: 0, 2: { 2: fields } })
export const accept = verdict({ 1: 1 })
export const jump = (chain: string): Expression => verdict({ 1: -3, 2: chain })

export interface Chain {
  name: string
  /** Attaches the chain to the output hook. */
  hook?: { type: 'filter' | 'nat'; priority: number }
  rules: Expression[][]
}

const subsystem = 10
const types = { table: 0, chain: 3, rule: 6, batchBegin: 16, batchEnd: 17 }
const [inetFamily, ownerFlag, outputHook, appendFlag] = [1, 2, 3, 0x800]

/** Creates a table that the kernel deletes when the returned socket closes, and that no other program can flush. */
export function createOwnedTable(table: string, chains: readonly Chain[]): NetlinkSocket {
  const socket = new NetlinkSocket(families.netfilter)
  const marker = (type: number) => ({ type, flags: 0, body: Uint8Array.of(0, 0, 0, subsystem) })
  const create = (kind: 'table' | 'chain' | 'rule', fields: Fields) => {
    const body = concatenate(Uint8Array.of(inetFamily, 0, 0, 0), encode({ 1: table, ...fields }))
    const message = { type: (subsystem << 8) | types[kind], flags: flags.ack | flags.create | appendFlag, body }
    socket.requestBatch(`create an nftables ${kind}`, [marker(types.batchBegin), message, marker(types.batchEnd)])
  }
  try {
    create('table', { 2: ownerFlag })
    for (const { name, hook, rules } of chains) {
      create('chain', hook ? { 3: name, 4: { 1: outputHook, 2: hook.priority }, 7: hook.type } : { 3: name })
      for (const rule of rules) create('rule', { 2: name, [4 | nested]: concatenate(...rule) })
    }
    return socket
  } catch (error) {
    socket.close()
    throw error
  }
}
