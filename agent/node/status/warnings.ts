import { sizeText } from '../../../api/schema/size-text.ts'
import type { ObjectsSize } from '../../../api/server/request/object-limit.ts'
import { defineWarning } from '../../framework/warning.ts'

/** Sorted, so that all nodes give the same subject. */
const subjectOf = (nodes: readonly string[]): string => nodes.toSorted().join(',')

const votersText = (voters: number, unreachable: readonly string[]): string =>
  `${voters - unreachable.length} of ${voters} voters answer here, not ${unreachable.join(' and ')}`

export const votersUnreachable = defineWarning(
  {
    code: 'voters-unreachable',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['named-node'],
    summary: 'Some voters are unreachable, but the others still form a quorum.',
    remedy: 'Bring the voters back, or remove lost ones with skein node remove.',
  },
  (voters: number, unreachable: readonly string[], isAtLimit: boolean) => ({
    subject: subjectOf(unreachable),
    aboutNodes: unreachable,
    text: votersText(voters, unreachable) + (isAtLimit ? ': one more loss stops all writes' : ''),
  }),
)

export const quorumLost = defineWarning(
  {
    code: 'quorum-lost',
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['named-node'],
    summary: 'Too few voters are reachable, so nothing can be written.',
    remedy:
      'Bring the voters back. If they are lost permanently, see skein recover. Never recover a site that is only cut off; see skein site takeover.',
  },
  (voters: number, unreachable: readonly string[]) => ({
    subject: subjectOf(unreachable),
    aboutNodes: unreachable,
    text: `${votersText(voters, unreachable)}: writes fail until quorum is restored`,
  }),
)

export const noLeader = defineWarning(
  {
    code: 'no-leader',
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['no-quorum'],
    summary: 'All voters are reachable, but no leader is known.',
    remedy: "Wait for the election. If this lasts, read the agent's log on the voters.",
  },
  () => ({ text: 'no leader is known yet: writes fail until the voters elect a leader' }),
)

export const clockSkew = defineWarning(
  {
    code: 'clock-skew',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    signals: 'clock',
    summary: "The machine's clock differs from cluster time.",
    remedy: "Set the machine's clock, preferably by NTP.",
  },
  (skewMs: number) => ({
    text: `this machine's clock is ${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'} the cluster's`,
    remedy: `correct the clock${skewMs > 0 ? '' : ', or if it is right, run skein time correct on the leader'}`,
  }),
)

export const cpuStarved = defineWarning(
  {
    code: 'cpu-starved',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    signals: 'cpu',
    summary: 'For 40 seconds, the agent spent most of its time waiting for a CPU, so it responds late.',
    remedy:
      "Find the load with top or kubectl top pods, and limit or move it. Check the CPU quota of the agent's service.",
  },
  () => ({
    text: 'the agent is starved of CPU, so requests and heartbeats are late even on a good network',
    remedy:
      "find the load with top or kubectl top pods, and limit or move it; check the CPU quota of the agent's service",
  }),
)

export const memberRefused = defineWarning(
  {
    code: 'member-refused',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A member is excluded from replication.',
    remedy: "Correct the stated reason on that node; its agent's log has the details.",
  },
  (node: string, reason: string) => ({
    subject: node,
    aboutNodes: [node],
    text: `${node} is excluded from replication: ${reason}`,
  }),
)

export const singlePointOfFailure = defineWarning(
  {
    code: 'discovery-single-point',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['any-node'],
    summary: 'Some nodes can find each other only through one node or rendezvous.',
    remedy: 'Give the nodes a second rendezvous with --rendezvous.',
  },
  (name: string, description: string) => ({
    subject: name,
    text: description,
    remedy: 'add another rendezvous or public node',
  }),
)

export const soleRelay = defineWarning(
  {
    code: 'sole-relay',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['any-node'],
    summary: 'Some nodes are behind NATs with random ports, and lose contact if their only relay fails.',
    remedy: 'Give their sites IPv6, enable port mapping on their routers, or add a rendezvous.',
  },
  (name: string, description: string) => ({
    subject: name,
    text: description,
    remedy: 'give their sites IPv6, enable port mapping on their routers, or add a rendezvous',
  }),
)

export const nodeIsolated = defineWarning(
  {
    code: 'node-isolated',
    severity: 'critical',
    scope: 'node',
    causedBy: ['any-node', 'no-quorum'],
    asConsequence: 'redundant',
    summary: 'The node has no link to any other node.',
    remedy: "Check the node's own network, then the error of each link in skein status.",
  },
  (others: readonly string[]) => ({
    text: `this server does not reach ${others.length === 1 ? others[0] : `any of the ${others.length} other nodes`}`,
    remedy: 'check its own network first, then the error of each link',
  }),
)

export const linkUnstable = defineWarning(
  {
    code: 'link-unstable',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['named-node', 'cpu'],
    asConsequence: 'redundant',
    summary: 'The link to a node keeps changing its transport.',
    remedy: 'Check the network between the nodes for packet loss and NAT timeouts, and the CPU load of both.',
  },
  (node: string, changes: number) => ({
    subject: node,
    aboutNodes: [node],
    text: `the link to ${node} keeps changing its transport, ${changes} times in 5 minutes: the network between the nodes is unstable, or one of them was short of CPU`,
  }),
)

export const logMissing = defineWarning(
  {
    code: 'log-missing',
    severity: 'critical',
    scope: 'node',
    causedBy: ['no-quorum'],
    summary: 'The node has no copy of the replicated log and cannot vote.',
    remedy: 'Start the other servers, or run skein recover on a server that still has its data.',
  },
  () => ({
    text: 'this node has no copy of the log, and has no vote until a leader elected by the other voters has brought it up to date',
    separator: '. ',
    remedy:
      'Start the other servers. If they are lost permanently, run skein recover on a server that still has its data',
  }),
)

export const nodeCloned = defineWarning(
  {
    code: 'node-cloned',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'Two machines ran with the same node key in the last hour, and one of them was stopped.',
    remedy: 'Run skein uninstall --state on the machine whose agent has stopped. Its pods may still be running.',
  },
  (node: string) => ({
    subject: node,
    text: `two machines ran as ${node} with the same key, so one disk is a clone, and the agent of one has stopped`,
    remedy: 'run skein uninstall --state on that machine, whose pods may still be running',
  }),
)

export const nodeRolledBack = defineWarning(
  {
    code: 'node-rolled-back',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'A node started from an older copy of its disk, or from a clone, and has not come back.',
    remedy: "Read the agent's log on that node. After a rollback of the only voter, run skein recover on another node.",
  },
  (node: string, isOnlyVoter: boolean) => ({
    subject: node,
    text: `${node} started from an older copy of its disk or from a clone, and has left the cluster`,
    remedy: isOnlyVoter
      ? 'it is the only voter, so run skein recover on the node with the newest data'
      : "it downloads the state again; if it does not come back, read its agent's log",
  }),
)

export const storeFailing = defineWarning(
  {
    code: 'store',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['disk-full', 'disk-failed'],
    signals: 'store',
    summary: "The node's store has stopped, or no longer applies writes.",
    remedy: "Check the disk and the agent's log, then restart the agent.",
  },
  (error?: string) => ({
    text:
      error === undefined
        ? 'the store of this node no longer applies the writes of the cluster'
        : 'the store of this node has stopped',
    remedy: error ?? "check its disk and the agent's log, then restart the agent",
  }),
)

export const diskSpaceLow = defineWarning(
  {
    code: 'disk-space-low',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    signals: 'disk-full',
    summary: 'Less than 1 GB is free on the disk of the data directory.',
    remedy: 'Free some space on that disk. Deleted volumes keep theirs for 7 days, or until skein volumes purge.',
  },
  (freeBytes: number) => ({
    text: `${Math.floor(freeBytes / 1e6)} MB are free on this node's disk`,
    remedy: 'free some space, or the node will stop accepting writes',
  }),
)

export const diskReserveReleased = defineWarning(
  {
    code: 'disk-reserve-released',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    signals: 'disk-full',
    summary: 'A disk is nearly full, so the reserve for starting on a full disk was released.',
    remedy: 'Free some space. The reserve is then restored automatically.',
  },
  (path: string) => ({
    subject: path,
    text: `the disk of ${path} is nearly full, so the reserve that lets this node start on a full disk is released`,
    remedy: 'free some space (see skein images list and skein volumes list), and the reserve is restored automatically',
  }),
)

export const memoryBudgetExhausted = defineWarning(
  {
    code: 'memory-budget-exhausted',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The agent has used up its memory budget, or the objects take half of it, so its API has rejected writes that add data.',
    remedy:
      'Delete objects that you do not need, or give the node more memory and restart the agent. The warning ends once there is room and no write was rejected for five minutes.',
  },
  (budgetBytes: number) => ({
    text: `the agent has rejected writes that add data, because its memory budget of ${Math.round(budgetBytes / 2 ** 20)} MiB is used up or the objects take half of it`,
    remedy: 'delete objects that you do not need, or give the node more memory and restart the agent',
  }),
)

export const objectsNearLimit = defineWarning(
  {
    code: 'objects-near-limit',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      "The cluster's objects take more than 80 % of their limit, which is half of the smallest memory budget of a full peer. Beyond the limit, the largest namespaces cannot add data.",
    remedy: 'Delete objects that you do not need, or give the node more memory and restart the agent.',
  },
  ({ bytes, limitBytes, largest, smallestNode = 'this node' }: ObjectsSize) => ({
    text: `the cluster's objects take ${sizeText(bytes, 'binary')} (${sizeText(largest.bytes, 'binary')} in ${largest.namespace ? `the namespace ${largest.namespace}` : 'cluster-scoped objects'}), and ${smallestNode} has room for ${sizeText(limitBytes, 'binary')}`,
    remedy: 'delete objects that you do not need, or give the node more memory and restart the agent',
  }),
)

export const auditPolicyInvalid = defineWarning(
  {
    code: 'audit-policy-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The audit policy is invalid, so the default policy applies.',
    remedy: 'Correct or delete the ConfigMap kube-system/audit-policy.',
  },
  (problem: string) => ({ text: problem }),
)

export const dataDamaged = defineWarning(
  {
    code: 'data-damaged',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: "A file of the node's cluster state is damaged, and is not repaired yet.",
    remedy:
      'Start the other servers, and keep 1 GB of the disk free. If the warning stays, run skein backup take on a server that is ready, then replace this node.',
  },
  (file: string, lacksSpace: boolean) => ({
    text: `${file} is damaged, and is not repaired yet`,
    remedy: `${lacksSpace ? 'free disk space for the repair' : 'keep the other servers running'}; if this stays, run skein backup take on a server that is ready, then replace this node`,
  }),
)

export const dataRepaired = defineWarning(
  {
    code: 'data-repaired',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'The node found damage in its cluster state in the last 24 hours, and repaired it.',
    remedy: 'Check the disk, and replace it if this happens again.',
  },
  (file: string) => ({
    text: `damage in ${file} was repaired, but some history may be missing on this node`,
    remedy: 'check the disk, and replace it if this happens again',
  }),
)

export const retentionFailing = defineWarning(
  {
    code: 'retention-failing',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The node cannot remove old history, so its disk usage grows.',
    remedy: "Check the disk and the agent's log. The node tries again at least once an hour.",
  },
  (error: string) => ({
    text: `old history cannot be removed (${error})`,
    remedy: "check the disk and the agent's log",
  }),
)
