/** Labels that say who is in a network. A tenant can label pods, so a shared network also needs its label on the Namespace. */
import type { NetworkPolicyPeer } from '../../../../../api/schema/generated/types/networking-v1.ts'
import type { NetworkMember } from '../../../../network/dns/shared-networks.ts'
import { projectLabel } from '../model/plan.ts'
import { objectName } from './names.ts'

const sharedPrefix = 'shared-network.compose.skein/'
/** On a Namespace that has the labels of all its shared networks. Earlier releases set none of them. */
const listedLabel = 'compose.skein/networks-listed'

export const networkLabel = (name: string, isShared: boolean): string =>
  `${isShared ? sharedPrefix : 'network.compose.skein/'}${objectName(name)}`

export const isNetworksLabel = (key: string): boolean => key === listedLabel || key.startsWith(sharedPrefix)

/** A member's network is in lower case, and the label of a very long name depends on the case. */
const namespaceLabel = (name: string): string => networkLabel(name.toLowerCase(), true)

export function namespaceLabelsOf(members: readonly NetworkMember[]): Record<string, string> {
  const joined = members.flatMap(({ network, isShared }) => (isShared ? [namespaceLabel(network)] : []))
  return Object.fromEntries([listedLabel, ...joined].map((label) => [label, 'true']))
}

export function peersOf(name: string, isShared: boolean): NetworkPolicyPeer[] {
  const podSelector = { matchLabels: { [networkLabel(name, isShared)]: 'true' } }
  if (!isShared) return [{ podSelector }]
  const unlisted = [
    { key: projectLabel, operator: 'Exists' },
    { key: listedLabel, operator: 'DoesNotExist' },
  ]
  return [
    { podSelector, namespaceSelector: { matchLabels: { [namespaceLabel(name)]: 'true' } } },
    { podSelector, namespaceSelector: { matchExpressions: unlisted } },
  ]
}
