import { keyOf, nameOf } from '../../../../control/object/meta.ts'
import { familyOfText, formatCidr, parseCidr } from '../../../../network/address/address.ts'
import { isChosen, isFor, type Pool, parseRange } from '../../load-balancer/index.ts'
import { readAdvertisement, readAliases } from '../model/advertisement.ts'
import { attempt, InvalidField, quoted } from '../model/fields.ts'
import type { AdvertisementSettings, PlannedAdvertisement, PlannedPeer } from '../model/plan.ts'
import { type Inputs, keptNote } from './inputs.ts'
import type { Fit } from './plan-size.ts'

type Spec = AdvertisementSettings['spec']
type Report = (message: string) => void

/** Decides which prefixes each BGPAdvertisement announces, and from which nodes. */
export function planAdvertisements(inputs: Inputs, peers: readonly PlannedPeer[], fit: Fit): PlannedAdvertisement[] {
  const aliases = aliasesOf(inputs)
  return inputs.advertisements.flatMap((object) => {
    const key = keyOf(object)
    const report: Report = (message) => inputs.report(object, message)
    const result = attempt(() => readAdvertisement(object, aliases))
    const before = inputs.previous.advertisements.find((one) => one.key === key)
    const settings = result instanceof InvalidField ? before : result
    if (result instanceof InvalidField) report(result.message + (settings ? keptNote : ''))
    if (settings === undefined) return []
    const { spec } = settings
    const nodes = inputs.nodes.filter(({ metadata }) => isChosen(spec.nodeSelectors, metadata?.labels)).map(nameOf)
    const planned = { ...settings, key, nodes, routes: routesOf(spec, inputs, report) }
    if (fit(object, planned, before) !== planned) {
      // A full plan must not delay a withdrawal.
      const wanted = new Set(planned.routes.map(({ address }) => address))
      return before ? { ...before, routes: before.routes.filter(({ address }) => wanted.has(address)) } : []
    }
    const gap = gapOf(planned, inputs.pools, peers)
    if (gap) report(gap)
    return planned
  })
}

function aliasesOf({ communities, report }: Inputs): Map<string, number[]> {
  const aliases = new Map<string, number[]>()
  for (const community of communities) {
    const result = attempt(() => readAliases(community))
    if (result instanceof InvalidField) report(community, result.message)
    for (const [name, value] of result instanceof InvalidField ? [] : result) {
      if (aliases.has(name))
        report(community, `spec.communities: ${quoted(name)} is already defined: choose another name`)
      else aliases.set(name, value)
    }
  }
  return aliases
}

function routesOf(spec: Spec, inputs: Inputs, report: Report): PlannedAdvertisement['routes'] {
  return inputs.addresses.flatMap(({ address, pool: poolName, services }) => {
    const pool = inputs.pools.find(({ name }) => name === poolName)
    if (!pool || !services.some((key) => isFor(spec, pool, inputs.service(key) ?? {}))) return []
    return { address, prefix: prefixOf(address, spec, pool, report), services }
  })
}

/** An aggregate that is larger than its pool would attract other machines' traffic. */
function prefixOf(address: string, spec: Spec, pool: Pool, report: Report): string {
  const [field, bits] =
    familyOfText(address) === 'IPv4' ? (['aggregationLength', 32] as const) : (['aggregationLengthV6', 128] as const)
  const single = `${address}/${bits}`
  const prefix = formatCidr(parseCidr(`${address}/${spec[field] ?? bits}`))
  const range = parseRange(prefix)
  const isInside =
    range &&
    pool.ranges.some(({ family, first, last }) => family === range.family && first <= range.first && range.last <= last)
  if (prefix === single || isInside) return prefix
  report(
    `spec.${field}: ${prefix} has addresses outside the pool ${pool.name}, so single addresses are announced: increase the length`,
  )
  return single
}

/** Why a valid advertisement announces less than it says. */
function gapOf(
  { spec, nodes, routes }: PlannedAdvertisement,
  pools: readonly Pool[],
  allPeers: readonly PlannedPeer[],
): string | undefined {
  const pool = spec.ipAddressPools?.find((wanted) => !pools.some(({ name }) => name === wanted))
  if (pool !== undefined) return `spec.ipAddressPools: there is no pool ${quoted(pool)}: create it, or correct the name`
  const peer = spec.peers?.find((wanted) => !allPeers.some(({ name }) => name === wanted))
  if (peer !== undefined) return `spec.peers: there is no valid BGPPeer ${quoted(peer)}: create it, or correct the name`
  const peers = allPeers.filter(
    (one) => (!spec.peers?.length || spec.peers.includes(one.name)) && one.nodes.some((node) => nodes.includes(node)),
  )
  if (peers.length === 0) return 'none of its nodes has a BGPPeer: create one, or change nodeSelectors'
  const isCarried = (address: string) =>
    peers.some((one) => one.isDualStack || familyOfText(one.address) === familyOfText(address))
  // With one peer and one advertisement for each family, each advertisement carries only a part.
  if (routes.length === 0 || routes.some(({ address }) => isCarried(address))) return undefined
  return `no session carries ${familyOfText(routes[0]!.address)} routes: add a BGPPeer of that family, or set dualStackAddressFamily`
}
