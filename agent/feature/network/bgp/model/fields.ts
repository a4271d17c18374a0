/** The values in MetalLB's objects. No schema is trusted, because the CRDs may be of any MetalLB release. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { shortened } from '../../../../../api/object/short-text.ts'
import { parseDuration } from '../../../../../api/schema/form.ts'
import { Fields, InvalidField } from '../../../../framework/fields/fields.ts'
import { formatAddress, formatCidr, parseAddress, parseCidr } from '../../../../network/address/address.ts'
import { isAssignable } from '../../../../network/address/private.ts'

export { InvalidField }

export function refuse(field: string, advice: string): never {
  throw new InvalidField(field, advice)
}

/** The result of `read`, or the first field that it refused. */
export function attempt<T>(read: () => T): T | InvalidField {
  try {
    return read()
  } catch (error) {
    if (error instanceof InvalidField) return error
    throw error
  }
}

export const maxUint32 = 2 ** 32 - 1
const maxNetworks = 64
/** Specs are copied into the plan, which all objects share. */
const maxSpecBytes = 64_000

export const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value) ?? '')

export const quoted = (value: unknown): string => JSON.stringify(shortened(String(value), 80))

/** Undefined for a missing or zero duration, which Go clients write for the default. */
export function seconds(field: string, text: string | undefined, min: number): number | undefined {
  const value = (parseDuration(String(text ?? 0)) ?? -1) / 1e9
  if (value === 0) return undefined
  return value >= min && value <= 65_535
    ? Math.floor(value)
    : refuse(field, `expected a duration from ${min}s to 65535s`)
}

export function hostAddress(field: string, text: string | undefined): string {
  const address = parseAddress(String(text))
  if (address && isAssignable(address)) return formatAddress(address)
  return refuse(
    field,
    'expected an IP address such as 192.168.1.1, and not a loopback, link-local or multicast address',
  )
}

export const annotationField = (name: string): string => `metadata.annotations[${name}]`

export function annotatedNetworks({ metadata }: KubernetesObject, name: string): string[] {
  const words = metadata?.annotations?.[name]?.split(/[\s,]+/).filter(Boolean) ?? []
  if (words.length > maxNetworks) refuse(annotationField(name), `expected at most ${maxNetworks} networks`)
  return words.map((word) => {
    try {
      return formatCidr(parseCidr(word))
    } catch {
      return refuse(annotationField(name), `${quoted(word)} is not a network such as 192.168.0.0/16`)
    }
  })
}

/** A later MetalLB's CRD may have more fields. Their empty defaults are harmless. */
export function specFields(spec: unknown, known: object): Fields {
  if (jsonBytes(spec) > maxSpecBytes) refuse('spec', `expected at most ${maxSpecBytes / 1000} kB: shorten its lists`)
  return new Fields(spec, 'spec', Object.keys(known), { allowsUnknown: (_, value) => !value })
}
