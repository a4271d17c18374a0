import { anyText, flag, flagGroup, OptionError, refuse, type ValueOf } from '../../framework/flags.ts'
import type { ClusterSettings } from './node-assignment.ts'
import { defaultRanges, parseRanges, withoutOverlap } from './requested-ranges.ts'

/** They apply only to a new cluster. A node that joins gets the cluster's values, so the flags below have no parsed default. */
export const defaultClusterSettings: ClusterSettings = {
  clusterName: 'skein',
  clusterDomain: 'cluster.local',
  ...defaultRanges.IPv4,
}

/** What identifies the node and its cluster. None of these can change once the node is in a cluster. */
const givenFlags = flagGroup({
  nodeName: flag('--name <name>', {
    help: 'name of this node',
    defaultHelp: 'the host name',
    uninstall: 'accepts',
    parse: nodeName,
  }),
  clusterName: flag('--cluster-name <name>', {
    help: 'name of a new cluster',
    defaultHelp: defaultClusterSettings.clusterName,
    uninstall: 'accepts',
    parse: anyText,
  }),
  clusterDomain: flag('--cluster-domain <domain>', {
    help: 'DNS domain of the cluster',
    defaultHelp: defaultClusterSettings.clusterDomain,
    uninstall: 'accepts',
    parse: (text, flag) =>
      text.split('.').every((part) => label.test(part))
        ? text
        : refuse(flag, text, 'a DNS domain such as cluster.local'),
  }),
  clusterCidr: flag('--cluster-cidr <cidr>', {
    help: 'IP range for pods; for dual stack, an IPv4 and an IPv6 range separated by a comma',
    defaultHelp: defaultClusterSettings.clusterCidr,
    uninstall: 'accepts',
    parse: (text) => parseRanges('clusterCidr', text),
  }),
  serviceCidr: flag('--service-cidr <cidr>', {
    help: 'IP range for Services, or two for dual stack',
    defaultHelp: defaultClusterSettings.serviceCidr,
    uninstall: 'accepts',
    parse: (text) => parseRanges('serviceCidr', text),
  }),
  nodeCidr: flag('--node-cidr <cidr>', {
    help: "IP range for the nodes' addresses in the mesh, or two for dual stack",
    defaultHelp: defaultClusterSettings.nodeCidr,
    uninstall: 'accepts',
    parse: (text) => parseRanges('nodeCidr', text),
  }),
})

export const assignmentFlags = flagGroup({ given: givenFlags }, ({ given }) => withoutOverlap(given))

export type AssignmentOptions = ValueOf<typeof assignmentFlags>

const label = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/

/** Returns a valid node name unchanged. Throws OptionError. */
export function nodeName(name: string): string {
  if (name.length <= 253 && name.split('.').every((part) => label.test(part) && part.length <= 63)) return name
  throw new OptionError(
    `--name ${name}: a node's name may contain only lower-case letters, digits, '-' and '.' (RFC 1123)`,
  )
}
