import { existsSync } from 'node:fs'
import { keyOf } from '../../../api/client/reflector.ts'
import { nodes, pods, services } from '../../../api/schema/generated/resources.ts'
import { poolAddresses } from './gateway/sites.ts'
import type { Objects } from './plan/sources.ts'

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
  const own = new Set(objects.get(nodes, nodeName)?.status?.addresses?.map(({ address }) => address))
  for (const service of objects.list(services)) {
    if (![...poolAddresses(service), ...(service.spec?.externalIPs ?? [])].some((address) => own.has(address))) continue
    for (const { port, protocol } of service.spec?.ports ?? []) {
      if (protocol === 'TCP') claimed.set(port, `the Service ${keyOf(service)}`)
    }
  }
  for (const pod of objects.list(ownPods)) {
    if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') continue
    for (const { hostPort, protocol } of pod.spec?.containers.flatMap(({ ports }) => ports ?? []) ?? []) {
      if (hostPort && protocol === 'TCP') claimed.set(hostPort, `the pod ${keyOf(pod)}`)
    }
  }
  return claimed
}
