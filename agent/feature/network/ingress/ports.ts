import { existsSync } from 'node:fs'
import { keyOf } from '../../../../api/client/reflector.ts'
import { namespaces, nodes, pods, services } from '../../../../api/schema/generated/resources.ts'
import { reportOf } from '../../../network/ownership/node-report.ts'
import { PortOwners } from '../../../network/ownership/port-owners.ts'
import type { Objects } from './model/plan-input.ts'

export const hasIpv6 = (): boolean => existsSync('/proc/net/if_inet6')

/** A second reference to pods, for watching this node's pods. `pods` watches the hostNetwork pods of all nodes. */
export const ownPods = { ...pods }

/** Whether no program on this machine listens on the port. */
export function isFree(port: number): boolean {
  try {
    Bun.listen({ hostname: hasIpv6() ? '::' : '0.0.0.0', port, socket: { data() {} } }).stop(true)
    return true
  } catch {
    return false
  }
}

/**
 * The ports that pods and Services use at this node's addresses, with their owners. They intercept packets before a
 * socket.
 */
export function claimedPorts(objects: Objects, nodeName: string): Map<number, string> {
  const claimed = new Map<number, string>()
  const outside = objects
    .list(services)
    .filter(({ spec }) => spec?.type === 'LoadBalancer' || spec?.externalIPs?.length)
  // Ranges and the API's address play no part at a node's own addresses.
  const sources = { services: outside, nodes: objects.list(nodes), serviceRanges: [], apiAddresses: [] }
  const self = { name: nodeName, report: reportOf(objects.get(nodes, nodeName) ?? {}) }
  const owners = new PortOwners({ ...sources, own: self, namespace: (name) => objects.get(namespaces, name) })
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
