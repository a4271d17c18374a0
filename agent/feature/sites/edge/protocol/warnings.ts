import { defineWarning } from '../../../../framework/warning.ts'

export const edgeSilent = defineWarning(
  {
    code: 'edge-silent',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'No full peer hears an edge node.',
    remedy: 'Run skein health, which says whether the server is dead or cut off, or only its agent does not respond.',
  },
  (node: string) => ({
    subject: node,
    text: `the edge node ${node} is unreachable`,
    remedy: 'run skein health to see why',
  }),
)

export const edgeWarnings = defineWarning(
  {
    code: 'edge-warnings',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'An edge node has active warnings.',
    remedy: 'Run skein status --node NAME for the details.',
  },
  (node: string, codes: readonly string[]) => ({
    subject: node,
    aboutNodes: [node],
    text: `the edge node ${node} reports ${codes.join(', ')}`,
    remedy: `run skein status --node ${node}`,
  }),
)

export const edgeCutOff = defineWarning(
  {
    code: 'edge-cut-off',
    severity: 'critical',
    scope: 'node',
    causedBy: ['no-quorum', 'offline'],
    summary: 'This edge node reaches no full peer that has quorum. Its pods keep running, but cannot be changed.',
    remedy: 'Check the network. Run skein node list on a full peer to see whether this node is still a member.',
  },
  () => ({
    text: 'this edge node reaches no full peer that has quorum, so its pods run on unchanged and their API requests fail',
    remedy: 'check the network, and that skein node list on a full peer still shows this node',
  }),
)

export const edgeCacheOutdated = defineWarning(
  {
    code: 'edge-cache-outdated',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary:
      'This edge node cannot save its API objects, so its current pods would not start after a reboot while it is cut off.',
    remedy: 'Free disk space, or move pods with large ConfigMaps and Secrets to other nodes.',
  },
  (reason: string) => ({ text: `the objects for a start without a connection were not saved: ${reason}` }),
)
