/**
 * IP addresses as Go reads them, in every spelling, and what may stand where. Upstream:
 * k8s.io/apimachinery/pkg/util/validation/ip.go, ValidateEndpointIP of pkg/apis/core/validation.
 */

import type { FieldErrors } from './field-error.ts'
import { dnsSubdomain } from './format.ts'

interface Address {
  /** Four for IPv4, also where it is written as IPv6 (`::ffff:10.0.0.1`); else sixteen. */
  bytes: number[]
  isMapped: boolean
  /** Written with zeros that some programs take for octal numbers, and others ignore. */
  hasLeadingZeros: boolean
}

const maxLength = 64

function parse(text: string): Address | undefined {
  if (text.length > maxLength) return undefined
  if (!text.includes(':')) {
    const bytes = ipv4Bytes(text)
    return bytes && { bytes, isMapped: false, hasLeadingZeros: hasZeros(text.split('.')) }
  }
  const halves = text.split('::')
  if (halves.length > 2) return undefined
  const [head, tail] = halves.map((half, index) => groupBytes(half, index === halves.length - 1))
  if (!head || (halves.length === 2 && !tail)) return undefined
  const missing = 16 - head.length - (tail?.length ?? 0)
  if (tail ? missing < 2 : missing !== 0) return undefined
  const bytes = [...head, ...new Array<number>(missing).fill(0), ...(tail ?? [])]
  const isMapped = bytes.slice(0, 10).every((byte) => byte === 0) && bytes[10] === 255 && bytes[11] === 255
  const last = text.slice(text.lastIndexOf(':') + 1)
  const hasLong = text.split(':').some((group) => !group.includes('.') && group.length > 4)
  const hasLeadingZeros = hasLong || (last.includes('.') && hasZeros(last.split('.')))
  return { bytes: isMapped ? bytes.slice(12) : bytes, isMapped, hasLeadingZeros }
}

function ipv4Bytes(text: string): number[] | undefined {
  const parts = text.split('.')
  const isRight = parts.length === 4 && parts.every((part) => /^\d+$/.test(part) && Number(part) <= 255)
  return isRight ? parts.map(Number) : undefined
}

const hasZeros = (parts: string[]) => parts.some((part) => part.length > 1 && part.startsWith('0'))

/** The bytes of `a:b:c`, whose last group may be a dotted IPv4 address where the whole address ends. */
function groupBytes(text: string, isEnd: boolean): number[] | undefined {
  if (text === '') return []
  const groups = text.split(':')
  const bytes: number[] = []
  for (const [index, group] of groups.entries()) {
    const value = /^[0-9a-fA-F]+$/.test(group) ? Number.parseInt(group, 16) : Number.NaN
    if (value <= 0xffff) bytes.push(value >> 8, value & 255)
    else {
      const dotted = isEnd && index === groups.length - 1 ? ipv4Bytes(group) : undefined
      if (!dotted) return undefined
      bytes.push(...dotted)
    }
  }
  return bytes
}

/** RFC 5952. */
function canonical({ bytes }: Pick<Address, 'bytes'>): string {
  if (bytes.length === 4) return bytes.join('.')
  const groups = Array.from({ length: 8 }, (_, index) =>
    ((bytes[index * 2]! << 8) | bytes[index * 2 + 1]!).toString(16),
  )
  let best = { start: -1, length: 1 }
  for (let start = 0; start < 8; start++) {
    let length = 0
    while (groups[start + length] === '0') length++
    if (length > best.length) best = { start, length }
  }
  if (best.start < 0) return groups.join(':')
  return `${groups.slice(0, best.start).join(':')}::${groups.slice(best.start + best.length).join(':')}`
}

/** Which of the two it is for those who send to it. */
export function familyOf(text: string): 'IPv4' | 'IPv6' | undefined {
  const address = parse(text)
  return address && (address.bytes.length === 4 ? 'IPv4' : 'IPv6')
}

/** An address that everybody reads alike. */
export function ipAddress(text: string): string[] {
  const address = parse(text)
  if (!address) return ['must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)']
  const errors = address.hasLeadingZeros ? ['must not have leading 0s'] : []
  return address.isMapped ? [...errors, 'must not be an IPv4-mapped IPv6 address'] : errors
}

/** The same, and written in the one way that the standard names. */
export function canonicalAddress(text: string): string[] {
  const errors = ipAddress(text)
  if (errors.length > 0) return errors
  const written = canonical(parse(text)!)
  return written === text ? [] : [`must be in canonical form ("${written}")`]
}

interface PreferredForm {
  text: string
  /** False: some programs read it otherwise, or not at all. */
  isStandard: boolean
}

/** How everybody would write this address; undefined when it is none. */
export function preferredForm(text: string): PreferredForm | undefined {
  const address = parse(text)
  return address && { text: canonical(address), isStandard: !address.isMapped && !address.hasLeadingZeros }
}

/** Its four or sixteen bytes, when it is written as netip of Go reads it; or what is wrong. */
export function standardBytes(text: string): number[] | 'unable to parse IP' | 'IPv4-mapped' {
  const address = parse(text)
  if (!address || address.hasLeadingZeros) return 'unable to parse IP'
  return address.isMapped ? 'IPv4-mapped' : address.bytes
}

export const addressText = (bytes: number[]) => canonical({ bytes })

interface RangeForm extends PreferredForm {
  /** It is also an address within the range: which of the two is meant? */
  single: string | undefined
}

interface Range {
  address: Address
  bits: number
  /** Of the network alone: what comes behind its bits is zero. */
  bytes: number[]
  isNetwork: boolean
  hasLeadingZeros: boolean
}

export const masked = (bytes: number[], bits: number) =>
  bytes.map((byte, index) => byte & (0xff00 >> Math.max(0, Math.min(8, bits - index * 8))))

function parseRange(text: string): Range | undefined {
  const [, host = '', length = ''] = /^([^/]+)\/(\d{1,4})$/.exec(text) ?? []
  const address = parse(host)
  const bits = Number(length)
  if (!address || length === '' || bits > address.bytes.length * 8) return undefined
  const bytes = masked(address.bytes, bits)
  const isNetwork = bytes.every((byte, index) => byte === address.bytes[index])
  return { address, bits, bytes, isNetwork, hasLeadingZeros: address.hasLeadingZeros || String(bits) !== length }
}

/** The same of a range such as `10.0.0.0/8`. */
export function preferredRange(text: string): RangeForm | undefined {
  const range = parseRange(text)
  if (!range) return undefined
  const { address, bits, bytes, isNetwork, hasLeadingZeros } = range
  return {
    text: `${canonical({ ...address, bytes })}/${bits}`,
    isStandard: !address.isMapped && !hasLeadingZeros,
    single: isNetwork ? undefined : `${canonical(address)}/${bytes.length * 8}`,
  }
}

/** A range that everybody reads alike. */
export function ipRange(text: string): string[] {
  const range = parseRange(text)
  if (!range) return ['must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)']
  if (range.hasLeadingZeros) return ['must not have leading 0s in IP or prefix length']
  if (range.address.isMapped) return ['must not have an IPv4-mapped IPv6 address']
  return range.isNetwork ? [] : ['must not have bits set beyond the prefix length']
}

/** The same, and written in the one way that the standard names. */
export function canonicalRange(text: string): string[] {
  const errors = ipRange(text)
  if (errors.length > 0) return errors
  const written = preferredRange(text)!.text
  return written === text ? [] : [`must be in canonical form ("${written}")`]
}

/** Of a range. */
export function familyOfRange(text: string): 'IPv4' | 'IPv6' | undefined {
  const range = parseRange(text)
  return range && (range.bytes.length === 4 ? 'IPv4' : 'IPv6')
}

/** Whether `inner` is a part of `outer` and smaller. */
export function holdsRange(outer: string, inner: string): boolean {
  const [large, small] = [parseRange(outer), parseRange(inner)]
  if (!large || !small || large.bytes.length !== small.bytes.length) return false
  if (large.bits >= small.bits) return false
  return masked(small.bytes, large.bits).every((byte, index) => byte === large.bytes[index])
}

/** Where traffic may be sent by somebody who was given a namespace: not to the node itself, nor to its neighbours. */
export function endpointAddress(text: string): string[] {
  const address = parse(text)
  if (!address) return ['must be a valid IP address']
  const { bytes } = address
  const [a = 0, b = 0, c = 0] = bytes
  const isV4 = bytes.length === 4
  const isHost = (last: number) => bytes.every((byte, index) => byte === (index === 15 ? last : 0))
  const errors: string[] = []
  if (isHost(0)) errors.push(`may not be unspecified (${text})`)
  if (isV4 ? a === 127 : isHost(1)) errors.push('may not be in the loopback range (127.0.0.0/8, ::1/128)')
  if (isV4 ? a === 169 && b === 254 : a === 0xfe && (b & 0xc0) === 0x80) {
    errors.push('may not be in the link-local range (169.254.0.0/16, fe80::/10)')
  }
  if (isV4 ? a === 224 && b === 0 && c === 0 : a === 0xff && (b & 0x0f) === 2) {
    errors.push('may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)')
  }
  return errors
}

/** The address or name by which a load balancer or an ingress is reached. */
export function validateLoadBalancerIngress(
  ip: string | undefined,
  hostname: string | undefined,
  at: string,
  errors: FieldErrors,
): void {
  if (ip) errors.invalidAll(`${at}.ip`, ip, ipAddress(ip))
  if (!hostname) return
  errors.invalidAll(`${at}.hostname`, hostname, dnsSubdomain(hostname))
  if (parse(hostname)) errors.invalid(`${at}.hostname`, hostname, 'must be a DNS name, not an IP address')
}
