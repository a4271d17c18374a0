/** The cluster's port owners, as the leader's controllers see them. */

import { lackOf } from '../../../../../api/object/capabilities.ts'
import { configmaps, namespaces, nodes, servicecidrs, services } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { type Watch, watch, watchMetadata } from '../../../../control/controller-runtime/controller.ts'
import type { Informers } from '../../../../control/controller-runtime/informers.ts'
import { keyOf } from '../../../../control/object/meta.ts'
import { networksAnnotation, planName } from '../../../../network/ownership/announcement-plan.ts'
import { apiAddressesOf, apiAddressName } from '../../../../network/ownership/api-address.ts'
import { ownershipFieldsOf } from '../../../../network/ownership/node-report.ts'
import { PortOwners } from '../../../../network/ownership/port-owners.ts'

export const planKey = `kube-system/${planName}`
export const apiAddressKey = `kube-system/${apiAddressName}`

export const isReady = ({ status }: Node): boolean =>
  status?.conditions?.some((c) => c.type === 'Ready' && c.status === 'True') ?? false

export function portOwners(informers: Informers, isAtNodes: (service: Service) => boolean | undefined): PortOwners {
  return new PortOwners({
    services: informers.of(services).list(),
    nodes: informers.of(nodes).list(),
    namespace: (name) => informers.of(namespaces).get(name),
    serviceRanges: informers
      .of(servicecidrs)
      .list()
      .flatMap(({ spec }) => spec?.cidrs ?? []),
    apiAddresses: apiAddressesOf(informers.of(configmaps).get(apiAddressKey)?.data),
    isAtNodes,
  })
}

/** Watches that enqueue these keys whenever something changes that affects the ownership of addresses and ports. */
export function watchOwnership(keys: () => string[], isConcerned: (service: Service) => boolean): Watch[] {
  const faceOf = (node: Node) =>
    JSON.stringify([
      ownershipFieldsOf(node),
      isReady(node),
      lackOf(node, 'load-balancer'),
      node.metadata?.annotations?.[networksAnnotation],
    ])
  const updated: Watch['updated'] = (a, b) => (faceOf(a as Node) === faceOf(b as Node) ? [] : keys())
  return [
    watch(services, (service) => (isConcerned(service) ? keys() : [])),
    watchMetadata(configmaps, (configMap) => ([planKey, apiAddressKey].includes(keyOf(configMap)) ? keys() : [])),
    watch(namespaces, keys),
    watch(servicecidrs, keys),
    { ref: nodes, added: keys, updated, deleted: keys },
  ]
}
