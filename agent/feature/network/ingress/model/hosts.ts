/**
 * A host pattern is a name, `*.example.org` for any depth of subdomains (Gateway API), `?.example.org` for exactly one
 * label (an Ingress's wildcard), or `*` for any host.
 */
import { keyOf } from '../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { metadataOf } from './model.ts'

export const anyHost = '*'

/** The patterns that cover this host, from the host itself to the widest. */
export function widerHosts(host: string): string[] {
  const wider = new Set([host])
  for (let dot = host.indexOf('.'); dot >= 0; dot = host.indexOf('.', dot + 1)) wider.add(`*${host.slice(dot)}`)
  return [...wider.add(anyHost)]
}

/** The intersection of two patterns, or undefined if they do not overlap. */
export function commonHost(one: string, other: string): string | undefined {
  if (widerHosts(one).includes(other)) return one
  return widerHosts(other).includes(one) ? other : undefined
}

const compare = (one = '', other = '') => Number(one > other) - Number(one < other)

export const byCreation = (one: KubernetesObject, other: KubernetesObject): number =>
  compare(metadataOf(one).creationTimestamp, metadataOf(other).creationTimestamp)

export const byAge = (one: KubernetesObject, other: KubernetesObject): number =>
  byCreation(one, other) || compare(keyOf(one), keyOf(other))

export const nameOf = (object: KubernetesObject): string => `${object.kind} ${keyOf(object)}`
