/** DNS queries and updates (RFC 2136), signed with TSIG (RFC 8945). Pure. */
import { createHmac } from 'node:crypto'

export interface TsigKey {
  name: string
  algorithm: string
  secret: Buffer
}

const types = { cname: 5, soa: 6, txt: 16, tsig: 250 }
const classes = { internet: 1, none: 254, any: 255 }
const updateFlags = 5 << 11
const ttlSeconds = 60
const fudgeSeconds = 300

/** Reads the output of BIND's `tsig-keygen`, or `ALGORITHM:NAME:SECRET`. The error does not quote the text. */
export function parseTsigKey(text: string): TsigKey {
  const words = withoutComments(text)
    .split(/[\s"{};]/)
    .filter(Boolean)
  const [algorithm = '', name = '', secret = ''] =
    words.length === 1
      ? words[0]!.split(':')
      : ['algorithm', 'key', 'secret'].map((word) => words[words.indexOf(word) + 1])
  const labels = name.toLowerCase().replace(/\.$/, '').split('.')
  if (
    !/^hmac-sha(?:1|224|256|384|512)$/i.test(algorithm) ||
    !labels.every((label) => /^[\w-]{1,63}$/.test(label)) ||
    !/^[A-Za-z0-9+/]+={0,2}$/.test(secret)
  )
    throw new Error('expected a TSIG key as tsig-keygen writes it, or hmac-sha256:NAME:SECRET')
  return { name: labels.join('.'), algorithm: algorithm.toLowerCase(), secret: Buffer.from(secret, 'base64') }
}

/** BIND has three kinds of comment. A secret can contain `//`, but not after white space. */
function withoutComments(text: string): string {
  const lines = text.split('\n').map((line) => ` ${line}`.split(/#|[\s;{]\/\//)[0])
  const [first, ...rest] = lines.join(' ').split('/*')
  return [first, ...rest.map((part) => part.split('*/')[1] ?? '')].join(' ')
}

/** Big-endian 16-bit numbers. */
export const shorts = (...values: number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]))
const counted = (text: string) => Buffer.concat([Buffer.of(text.length), Buffer.from(text)])
const wireName = (name: string) => Buffer.concat([...name.split('.'), ''].map(counted))
const question = (zone: string) => Buffer.concat([wireName(zone), shorts(types.soa, classes.internet)])
const record = (name: string, type: number, recordClass: number, ttl: number, data: Buffer) =>
  Buffer.concat([wireName(name), shorts(type, recordClass, 0, ttl, data.length), data])

export function soaQuery(id: number, zone: string): Buffer {
  return Buffer.concat([shorts(id, 0, 1, 0, 0, 0), question(zone)])
}

export function txtUpdate(id: number, action: 'add' | 'remove', zone: string, name: string, value: string): Buffer {
  const [recordClass, ttl] = action === 'add' ? [classes.internet, ttlSeconds] : [classes.none, 0]
  return Buffer.concat([
    shorts(id, updateFlags, 1, 0, 1, 0),
    question(zone),
    record(name, types.txt, recordClass, ttl, counted(value)),
  ])
}

export function signed(message: Buffer, { name, algorithm, secret }: TsigKey, nowMs: number): Buffer {
  const time = Buffer.alloc(6)
  time.writeUIntBE(Math.floor(nowMs / 1000), 0, 6)
  const parameters = Buffer.concat([wireName(algorithm), time, shorts(fudgeSeconds)])
  const noError = shorts(0, 0)
  const covered = Buffer.concat([message, wireName(name), shorts(classes.any, 0, 0), parameters, noError])
  const mac = createHmac(algorithm.slice('hmac-'.length), secret).update(covered).digest()
  const data = Buffer.concat([parameters, shorts(mac.length), mac, message.subarray(0, 2), noError])
  return Buffer.concat([
    message.subarray(0, 10),
    shorts(1),
    message.subarray(12),
    record(name, types.tsig, classes.any, 0, data),
  ])
}

export const responseCode = (response: Buffer): number => response[3]! & 0xf

/** Whether the response to `soaQuery` begins with an authoritative record of this type. */
export function beginsWith(type: 'soa' | 'cname', response: Buffer, zone: string): boolean {
  if ((response[2]! & 0x04) === 0 || response.readUInt16BE(6) === 0) return false
  let at = 12 + question(zone).length
  while (response[at] && response[at]! < 0xc0) at += response[at]! + 1
  at += response[at] ? 2 : 1
  return response.subarray(at, at + 2).equals(shorts(types[type]))
}
