import { hostname } from 'node:os'
import { OptionError } from '../../framework/flags.ts'
import { firstNodeNumber } from './cluster-addresses.ts'
import { defaultClusterSettings, nodeName, type PlaceOptions } from './flags.ts'
import type { ClusterSettings, NodeAssignment } from './node-assignment.ts'

interface WithPlace {
  place: PlaceOptions
}

const flags: Record<keyof ClusterSettings | 'nodeName', string> = {
  clusterName: '--cluster-name',
  clusterDomain: '--cluster-domain',
  clusterCidr: '--cluster-cidr',
  serviceCidr: '--service-cidr',
  nodeCidr: '--node-cidr',
  nodeName: '--name',
}

/** How a node calls itself when nobody has named it. Throws OptionError when the host's name cannot serve. */
export function requestedName(options: WithPlace): string {
  return options.place.nodeName ?? nodeName(hostname().toLowerCase())
}

/** Of the first node of a new cluster. */
export function firstAssignment(options: WithPlace): NodeAssignment {
  return {
    format: 1,
    ...defaultClusterSettings,
    ...options.place,
    nodeName: requestedName(options),
    nodeNumber: firstNodeNumber,
    isFounder: true,
  }
}

/** Throws OptionError when a flag was given that says something else than what the node is already. */
export function assertAgrees(options: WithPlace, place: NodeAssignment): void {
  for (const [key, flag] of Object.entries(flags) as [keyof typeof flags, string][]) {
    const given = options.place[key]
    if (given === undefined || given === place[key]) continue
    throw new OptionError(
      `${flag} ${given}: this node is in a cluster where it is ${place[key]}; leave the flag out (skein install --unset ${flag.slice(2)} removes it from the configuration file), or start with an empty --data-dir`,
    )
  }
}
