/** The labels and annotations that describe sites. */
import type { KubernetesObject } from './object.ts'

/** On a Node: the name of its Site. On a Namespace: the site to which it is bound. */
export const siteLabel = 'skein.local/site'

/** On a Namespace, with the value `site`: a cut-off site governs its share of the namespace's workloads. */
export const autonomyLabel = 'skein.local/autonomy'

/** On a Node, written by that node: the neighbours that answer neither on their link nor by ARP, separated by commas. */
export const silentNeighboursAnnotation = 'skein.local/silent-neighbours'

/** On a Node that is not heard, written by the control plane. */
export const verdictAnnotation = 'skein.local/verdict'

/**
 * - `dead`: its neighbours get no answer from it.
 * - `cut-off`: no node of its site is heard, so it may well be running.
 * - `lost`: it was cut off for longer than its Site allows, or an administrator gave the site up.
 */
export type Verdict = 'dead' | 'cut-off' | 'lost'

export function siteOf(node: KubernetesObject | undefined): string | undefined {
  return node?.metadata?.labels?.[siteLabel]
}

export function verdictOf(node: KubernetesObject | undefined): Verdict | undefined {
  const value = node?.metadata?.annotations?.[verdictAnnotation]
  return value === 'dead' || value === 'cut-off' || value === 'lost' ? value : undefined
}

/**
 * On a Namespace: admission's copy of `siteLabel`. Earlier releases stored `siteLabel` without any check, so alone it binds nothing.
 * It is a label because edge nodes do not get the annotations of namespaces.
 */
export const boundSiteLabel = 'skein.local/bound-site'

/** The labels of a bound Namespace as it is stored. A write through the API needs only `siteLabel`. */
export const bindingLabels = (site: string): Record<string, string> => ({ [siteLabel]: site, [boundSiteLabel]: site })

export function boundSiteOf(namespace: KubernetesObject | undefined): string | undefined {
  const site = siteOf(namespace)
  return site === namespace?.metadata?.labels?.[boundSiteLabel] ? site : undefined
}

export function isAutonomous(namespace: KubernetesObject | undefined): boolean {
  return namespace?.metadata?.labels?.[autonomyLabel] === 'site' || boundSiteOf(namespace) !== undefined
}

/** On a Namespace, with the value `false`: `skein protect --all` leaves it out, and health does not list its unreplicated data. */
export const protectLabel = 'skein.local/protect'

export const declinesProtection = (namespace: KubernetesObject | undefined): boolean =>
  namespace?.metadata?.labels?.[protectLabel] === 'false'

export const isComposeProject = (namespace: KubernetesObject | undefined): boolean =>
  namespace?.metadata?.labels?.['skein.local/compose-project'] !== undefined

export const zoneLabel = 'topology.kubernetes.io/zone'

/** On a Node: the value that Skein gave to the zone label. Any other value of that label was set by somebody else. */
export const siteZoneAnnotation = 'skein.local/site-zone'

/** The zone that an administrator or a driver gave to the node. Undefined if the label only repeats the site's name. */
export function explicitZoneOf(node: KubernetesObject): string | undefined {
  const zone = node.metadata?.labels?.[zoneLabel]
  return zone === node.metadata?.annotations?.[siteZoneAnnotation] ? undefined : zone
}

/** A site's name is a DNS label, because it is used in label values and in the names of objects. */
export const siteNamePattern = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/
export const siteNameRule = 'at most 63 lower-case letters, digits and inner dashes, such as shop-12'

export function silentNeighboursOf(node: KubernetesObject | undefined): string[] {
  return node?.metadata?.annotations?.[silentNeighboursAnnotation]?.split(',').filter(Boolean) ?? []
}

/** On a PVC that asked for the class local-path itself, so it is meant to have no replica. */
export const classChosenAnnotation = 'skein.local/class-chosen'

/** On a PVC that got the class skein-protected by default. */
export const classDefaultedAnnotation = 'skein.local/class-defaulted'

/** On the Volume of such a PVC, until its site first has a second server. The missing replica raises no warning meanwhile. */
export const singleServerAnnotation = 'skein.local/single-server'
