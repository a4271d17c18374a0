/** Checks a BGPAdvertisement and a Community. Throws InvalidField. */

import { Fields } from '../../../../framework/fields/fields.ts'
import type { BGPAdvertisement } from '../../load-balancer/index.ts'
import { advertisementFields } from './crds.ts'
import { annotatedNetworks, maxUint32, quoted, refuse, specFields } from './fields.ts'
import { type Community, podClientsAnnotation } from './kinds.ts'
import type { AdvertisementSettings } from './plan.ts'

/** They must fit into a BGP message of 4,096 bytes. */
const maxCommunities = 64

/** Without `aliases`, names of communities are not checked. */
export function readAdvertisement(
  advertisement: BGPAdvertisement,
  aliases?: ReadonlyMap<string, number[]>,
): AdvertisementSettings {
  const { spec = {} } = advertisement
  const fields = specFields(spec, advertisementFields)
  const communities = fields.texts('communities')
  fields.number('aggregationLength', 1, 32)
  fields.number('aggregationLengthV6', 1, 128)
  fields.number('localPref', 0, maxUint32)
  if (communities.length > maxCommunities) refuse('spec.communities', `expected at most ${maxCommunities} communities`)
  const resolve = (text: string, index: number): number[][] => {
    const field = `spec.communities[${index}]`
    if (text.includes(':')) return [readCommunity(field, text)]
    if (aliases === undefined) return []
    return [
      aliases.get(text) ??
        refuse(field, `no Community defines ${quoted(text)}: define it, or write a value such as 64512:100`),
    ]
  }
  return {
    spec,
    communities: communities.flatMap(resolve),
    podClients: annotatedNetworks(advertisement, podClientsAnnotation),
  }
}

export function readAliases({ spec }: Community): [name: string, value: number[]][] {
  const aliases = new Fields(spec, 'spec').children('communities')
  return aliases.map((one) => [one.text('name') ?? '', readCommunity(one.pathOf('value'), one.text('value') ?? '')])
}

function readCommunity(field: string, text: string): number[] {
  const isLarge = text.startsWith('large:')
  const parts = text.split(':').slice(isLarge ? 1 : 0)
  const [count, max] = isLarge ? [3, maxUint32] : [2, 65_535]
  if (parts.length === count && parts.every((part) => /^\d{1,10}$/.test(part) && Number(part) <= max))
    return parts.map(Number)
  return refuse(field, `${quoted(text)} is not a community such as 64512:100 or large:64512:1:2`)
}
