import type { MappingStatus } from '../../../../mesh/port-mapping/port-mapper.ts'
import type { NodeStatus } from '../../../framework/status.ts'

export interface PortMappingStatus extends MappingStatus {
  /** With the state `off`: the cluster's setting, or this node's `--disable-port-mapping`. */
  disabledBy?: 'cluster' | 'node'
}

declare module '../../../framework/status.ts' {
  interface NodeStatus {
    portMapping?: PortMappingStatus
  }
}

/** One line that says what the state means, and what to do about it. */
export const portMappingText = (status: PortMappingStatus): string => explainPortMapping(status).join('; ')

export function explainPortMapping(status: PortMappingStatus): [finding: string, remedy?: string] {
  const { gateway, problem } = status
  switch (status.state) {
    case 'off':
      return status.disabledBy === 'node'
        ? ['turned off on this node by --disable-port-mapping']
        : ['turned off in this cluster', 'skein port-mapping enable turns it on']
    case 'public':
      return ['not needed, because this node has a public address']
    case 'unneeded':
      return ['not needed, because all members are on this network and no join token is valid']
    case 'no-gateway':
      return ['not possible, because this node has no default gateway with a private IPv4 address']
    case 'asking':
      return ['waiting for the router']
    case 'mapped': {
      const renewal = problem === undefined ? '' : `; the last renewal failed (${problem})`
      return [
        `the router ${gateway} forwards ${status.endpoint} to UDP port ${status.internalPort} (${status.protocol})${renewal}`,
      ]
    }
    case 'unsupported':
      return [`the router ${gateway} does not respond to PCP, NAT-PMP or UPnP`, 'enable one of them in its settings']
    case 'refused':
      return [
        `the router ${gateway} refused the mapping (${problem})`,
        'allow port mapping for this server in its settings',
      ]
    case 'no-public-address':
      return [`${problem}`, 'put the outer router in bridge mode, or ask the provider for a public IPv4 address']
  }
}

/** Most routers offer no port mapping and most nodes need none, so `skein status` shows only an open port. */
export function statusRows({ portMapping }: NodeStatus): string[][] {
  return portMapping?.state === 'mapped' ? [['port mapping', 'on', portMappingText(portMapping)]] : []
}
