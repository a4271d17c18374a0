/** What can cause a warning. `skein health` and alerts list a warning under an incident only if it declares that cause. Pure. */

/**
 * Faults that a warning can be the evidence of. Each explains warnings about the same node, unless its text says otherwise.
 * A fault can lead to those after it.
 */
export const faults = {
  'disk-full': "The node's disk is full.",
  'disk-failed': "The node's disk or file system has failed.",
  clock: "The node's clock is wrong.",
  cpu: "The node's CPU is starved.",
  store: "The node's store has stopped.",
  runtime: 'The node cannot start pods, because its container runtime or pod network has failed.',
  'host-network': "The node's firewall or network settings block the traffic of pods.",
  guard: "The node's fencing guard does not work.",
  'guard-port': 'The fencing guards in the site cannot reach each other.',
  workload: 'The pods of the same workload keep crashing.',
} as const

export const warningCauses = {
  'named-node': 'The nodes or the site that the warning names are unreachable.',
  neighbour: 'Another server in the same site is unreachable.',
  'any-node': 'Any node became unreachable before the warning began.',
  'no-quorum': 'The cluster has no quorum, because voters are unreachable.',
  offline: "The reporting node's own connection is down.",
  return: 'The node has just returned from an outage.',
  'volume-primary': "The server with the volume's primary has failed.",
  'volume-replica': "A server with the volume's copy or mirror has failed.",
  'volume-disk': 'The disk that holds the local volume is full.',
  'pod-node': "A server with the workload's pods or volumes has failed.",
  ...faults,
} as const

export type Fault = keyof typeof faults
export type WarningCause = keyof typeof warningCauses
