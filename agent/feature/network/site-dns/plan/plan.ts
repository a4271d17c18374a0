/** Decides which object gets each name of a zone, and with which targets. Pure. */

import { externalDnsAnnotation } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { shortened } from '../../../../../api/object/short-text.ts'
import { parseDuration } from '../../../../../api/schema/form.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { printableName } from '../../../../../mesh/logger/printable.ts'
import { formatAddress, parseAddress } from '../../../../network/address/address.ts'
import { isHostName, plainName } from '../../../../network/address/host-name.ts'
import { type ClaimingObjects, HostOwners, routeSiteOf, seenFrom, widerHosts } from '../../ingress/index.ts'
import { localZone, type NameReport } from '../shared/report.ts'
import { type Claim, claimsIn } from './claims.ts'
import { isInZone, isNameOrWildcard, type ZoneSettings } from './settings.ts'
import { SiteAddresses } from './site-addresses.ts'

export interface WantedName {
  name: string
  resource: string
  /** Sorted addresses, or one host name. If empty, the existing records stay as they are. */
  targets: string[]
  ttl: number
}

export interface ZonePlan {
  wanted: WantedName[]
  /** The claims that lead to no new records, with the reasons. */
  unpublished: NameReport[]
}

const defaultTtlSeconds = 60
const maxTargets = 16
const maxNamesPerNamespace = 500
const maxNames = 5000
const maxUnpublished = 1000
/** Clients look these up unasked, and send their traffic or passwords to whoever answers. */
const reservedLabels = new Set(['wpad', 'isatap', 'autodiscover', 'autoconfig', 'mta-sts', 'localhost'])

const namespaceOf = ({ object }: Claim) => object.metadata!.namespace!
const resourceOf = (claim: Claim) =>
  `${claim.object.kind?.toLowerCase()}/${namespaceOf(claim)}/${claim.object.metadata!.name}`

/** @param siteZones all zones of the site. A name belongs to the longest one that contains it. */
export function planZone(all: ClaimingObjects, settings: ZoneSettings, siteZones: readonly string[]): ZonePlan {
  const { zone, site, addresses } = settings
  const longer = siteZones.filter((other) => other.length > zone.length)
  // Other scopes are for clients outside the site, for whom a name has one owner in the whole cluster.
  const isForSite = addresses === 'site'
  const objects = isForSite ? seenFrom(site, all) : all
  const bySite = new Map<string | undefined, SiteAddresses>()
  const addressesFor = (object: KubernetesObject): SiteAddresses =>
    bySite.getOrInsertComputed(routeSiteOf(all, object), (bound) => new SiteAddresses(all, site, addresses, bound))
  const claims = claimsIn(objects, addressesFor).filter(
    ({ name, object }) =>
      (!isForSite || (routeSiteOf(all, object) ?? site) === site) &&
      isInZone(name, zone) &&
      !longer.some((other) => isInZone(name, other)),
  )
  const owners = new HostOwners(objects)
  const winners = new Map<string, Claim>()
  const counts = new Map<string, number>()
  const unpublished: NameReport[] = []
  const report = (claim: Claim, state: NameReport['state'], message: string) => {
    const name = printableName(shortened(claim.name, 253))
    if (unpublished.length < maxUnpublished)
      unpublished.push({ name, resource: resourceOf(claim), targets: [], state, message })
  }
  for (const claim of claims) {
    const { name, object, isAnnotated, atMs } = claim
    const count = counts.get(namespaceOf(claim)) ?? 0
    const refusal =
      policyRefusal(claim, settings, objects) ??
      (isAnnotated ? owners.recordRefusal(name, object, atMs) : owners.refusal(name, object)) ??
      rivalRefusal(claim, winners) ??
      hidingRefusal(claim, winners, owners)
    const first = winners.get(name)
    if (refusal) report(claim, 'refused', refusal)
    else if (first) {
      if (first.targets?.length === 0 && namespaceOf(first) === namespaceOf(claim)) winners.set(name, claim)
    } else if (count >= maxNamesPerNamespace || winners.size >= maxNames)
      report(
        claim,
        'refused',
        `a zone takes ${maxNamesPerNamespace} names of a namespace and ${maxNames} in all: use a wildcard`,
      )
    else {
      winners.set(name, claim)
      counts.set(namespaceOf(claim), count + 1)
    }
  }
  const wanted = [...winners.values()].map((claim): WantedName => {
    const [targets, ttl] = [targetsOf(claim), ttlOf(claim)]
    const fault = Number.isNaN(ttl)
      ? 'its ttl annotation is invalid: expected seconds, or a duration such as 5m'
      : targetFault(claim.name, targets, zone)
    if (fault) report(claim, 'refused', fault)
    else if (targets.length === 0) report(claim, 'pending', 'it has no address for this site')
    return { name: claim.name, resource: resourceOf(claim), targets: fault ? [] : targets, ttl }
  })
  return { wanted, unpublished }
}

function policyRefusal(claim: Claim, settings: ZoneSettings, objects: ClaimingObjects): string | undefined {
  const { name } = claim
  const { zone, site, namespaces, 'allow-names': allowed = [] } = settings
  // The flags replace their lists, so the advice repeats the present entries.
  const command = `skein dns add ${zone}${zone === localZone ? '' : ` --site ${site}`}`
  if (!namespaces.includes('*') && !namespaces.includes(namespaceOf(claim)))
    return `its namespace may not use the zone: add it with ${command} --namespaces ${[...namespaces, namespaceOf(claim)]}`
  if (!isNameOrWildcard(name) || name.includes('_')) return 'it is not a valid host name'
  if (!claim.targets)
    return 'a ClusterIP is unreachable from outside: use the type LoadBalancer, or the target annotation'
  const label = name.split('.')[0]!
  if (zone === localZone && label === '*') return 'mDNS has no wildcards: list each name'
  const node = objects.get(nodes, name) ?? objects.get(nodes, name.slice(0, -zone.length - 1))
  // A node that joins later must not take a name out of service.
  const isOfNode = node && (Date.parse(node.metadata?.creationTimestamp ?? '') || 0) <= claim.atMs
  // The zone's wildcard would answer for every reserved name.
  const isReserved = reservedLabels.has(label) || name === zone || name === `*.${zone}` || isOfNode
  if (!isReserved || allowed.includes(name)) return undefined
  return `the name is reserved: an administrator can allow it with ${command} --allow-names '${[...allowed, name]}'`
}

/** `HostOwners` knows nothing of annotations, and lets several objects share a host. A record has only one owner. */
function rivalRefusal(claim: Claim, winners: ReadonlyMap<string, Claim>): string | undefined {
  const first = widerHosts(claim.name)
    .map((host) => winners.get(host))
    .find(Boolean)
  if (!first) return undefined
  const isForeign = namespaceOf(first) !== namespaceOf(claim)
  const differs =
    first.name === claim.name &&
    first.targets?.length &&
    claim.targets?.length &&
    !Bun.deepEquals(targetsOf(first), targetsOf(claim))
  if (!differs && !(isForeign && first.isAnnotated)) return undefined
  return `${resourceOf(first)} claimed ${first.name} first: use another name`
}

/** With a record for `a.web.ZONE`, the name `web.ZONE` exists, and `*.ZONE` no longer answers for it (an empty non-terminal). */
function hidingRefusal(
  { name, object, atMs }: Claim,
  winners: ReadonlyMap<string, Claim>,
  owners: HostOwners,
): string | undefined {
  const nearest = widerHosts(name).find((host) => winners.has(host)) ?? name
  const hidden = name.split('.').slice(-nearest.split('.').length).join('.')
  return hidden === name ? undefined : owners.recordRefusal(hidden, object, atMs)
}

function targetsOf({ targets = [] }: Claim): string[] {
  const canonical = targets.map((target) => {
    const address = parseAddress(target)
    return address ? formatAddress(address) : plainName(target)
  })
  const families = Map.groupBy([...new Set(canonical)].sort(), (target) => target.includes(':'))
  return [...families.values()].flatMap((family) => family.slice(0, maxTargets))
}

function targetFault(name: string, targets: string[], zone: string): string | undefined {
  if (targets.every((target) => parseAddress(target))) return undefined
  if (zone === localZone) return 'mDNS needs IP addresses as targets'
  const isAlias = targets.length === 1 && isHostName(targets[0]!) && targets[0] !== name
  return isAlias ? undefined : 'its target is invalid: expected IP addresses, or one other host name'
}

/** In seconds, or NaN. */
function ttlOf({ object }: Claim): number {
  const text = externalDnsAnnotation(object, 'ttl')?.trim() ?? '0'
  const seconds = /^\d+$/.test(text) ? Number(text) : Math.floor((parseDuration(text) ?? Number.NaN) / 1e9)
  return seconds >= 0 && seconds < 2 ** 31 ? seconds || defaultTtlSeconds : Number.NaN
}
