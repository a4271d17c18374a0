import { defineWarning } from '../../../framework/warning.ts'

export const nodeAwaited = defineWarning(
  {
    code: 'node-awaited',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A member from before a restore or recovery has not rejoined yet.',
    remedy:
      'Run skein node admit for it, unless it was removed or stolen. If it will not return, give it up with skein node remove --drain.',
  },
  (node: string, state: string, canBeAdmitted: boolean) => ({
    subject: node,
    aboutNodes: [node],
    text: `${node} is awaited since the restore or recovery: ${state}`,
    separator: '. ',
    remedy: `${canBeAdmitted ? `Unless it was removed or stolen, run skein node admit ${node}. ` : ''}To give it up, run skein node remove ${node} --drain`,
  }),
)

export const removedNodeAdmitted = defineWarning(
  {
    code: 'removed-node-admitted',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'A node has rejoined a restored cluster, although it was removed or quarantined after the backup.',
    remedy: 'Remove it again. If it was stolen, run skein keys rotate --stolen.',
  },
  (node: string, reason: string) => ({
    subject: node,
    text: `${node} has rejoined, but ${reason}`,
    remedy: `remove it again, with skein keys rotate --stolen ${node} if it was stolen`,
  }),
)

export const rejoinPending = defineWarning(
  {
    code: 'rejoin-pending',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node has found a restored or recovered cluster, and has not joined it yet.',
    remedy: 'Run skein status on the restored node.',
  },
  (reason: string) => ({ text: `a restored cluster awaits this node, but ${reason}` }),
)

export const newerStateKept = defineWarning(
  {
    code: 'newer-state-kept',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'In the last 7 days the node rejoined a restored cluster, or a server that had also continued alone. It has saved its own cluster state.',
    remedy:
      'Restore the named backup with --practice on a spare server to read the later changes. Delete it to end the warning.',
  },
  (file: string) => ({
    text: `this node had changes that the cluster lacks, and has saved them in ${file}`,
    remedy: 'restore that backup with --practice on a spare server to read them, or delete it',
  }),
)
