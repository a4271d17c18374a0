import { existsSync } from 'node:fs'
import { keyOf } from '../../../api/client/reflector.ts'
import { namespaces, nodes, pods, services } from '../../../api/schema/generated/resources.ts'
import { PortOwners } from '../../network/ownership/port-owners.ts'
import type { Objects } from './model/sources.ts'

export const hasIpv6 = (): boolean => existsSync('/proc/net/if_inet6')

/** Pods of this node, beside `pods`, which are those of all nodes that live in their node's network. */
export const ownPods = { ...pods }

/** Whether no program of this machine listens there. */
export function isFree(port: number): boolean {
  try {
    Bun.listen({ hostname: hasIpv6() ? '::' : '0.0.0.0', port, socket: { data() {} } }).stop(true)
    return true
  } catch {
    return false
  }
}

/** The ports that pods and Services have at this node's addresses, with who has each. Packets get to them before any socket. */
export function claimedPorts(objects: Objects, nodeName: string): Map<number, string> {
  const claimed = new Map<number, string>()
  const outside = objects
    .list(services)
    .filter(({ spec }) => spec?.type === 'LoadBalancer' || spec?.externalIPs?.length)
  // Ranges and the API's address play no part at a node's own addresses.
  const sources = { services: outside, nodes: objects.list(nodes), serviceRanges: [], apiAddresses: [] }
  const owners = new PortOwners({ ...sources, namespace: (name) => objects.get(namespaces, name) })
  const own = owners.reservations.hosts.find(({ name }) => name === nodeName)?.addresses ?? []
  for (const port of new Set(outside.flatMap(({ spec }) => spec?.ports?.map(({ port }) => port) ?? [])))
    for (const address of own) {
      const claim = owners.ownerOf({ address, protocol: 'TCP', port })
      if (claim?.service) claimed.set(port, claim.owner)
    }
  for (const pod of objects.list(ownPods)) {
    if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') continue
    for (const { hostPort, protocol } of pod.spec?.containers.flatMap(({ ports }) => ports ?? []) ?? []) {
      if (hostPort && protocol === 'TCP') claimed.set(hostPort, `the pod ${keyOf(pod)}`)
    }
  }
  return claimed
}
