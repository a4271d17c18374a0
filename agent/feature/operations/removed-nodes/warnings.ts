import type { RemovalNotice } from '../../../../mesh/identity/removal/notice.ts'
import type { Sighting } from '../../../../mesh/identity/removal/removed-nodes.ts'
import { defineWarning } from '../../../framework/warning.ts'

const eventText = ({ reason, removedMs }: RemovalNotice): string =>
  `${reason} at ${new Date(removedMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`

export const removedNodeRunning = defineWarning(
  {
    code: 'removed-node-running',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A server that was removed or replaced is switched on. The warning ends within 6 minutes after it is off.',
    remedy: 'Copy any data that you need from its disk. Then switch it off, or run skein uninstall --state on it.',
  },
  ({ notice, address, isLocal }: Sighting) => ({
    // The name may belong to its successor.
    subject: `${notice.name}/${notice.key.slice(0, 8)}`,
    text: `the former server ${notice.name}, which was ${eventText(notice)}, is running ${isLocal ? `at ${address}` : `and connects ${address ? `from ${address}` : 'through a relay'}`}`,
    isFirstHand: isLocal,
    remedy: 'copy any data that you need from its disk, then switch it off, or run skein uninstall --state on it',
  }),
)

export const nodeRemoved = defineWarning(
  {
    code: 'node-removed',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    summary:
      'This server was removed or replaced while it was away. It runs no pods, and leaves its volumes unchanged.',
    remedy:
      'Copy any data that you need from its disk. Then switch it off, or run skein uninstall --state and join again.',
  },
  (notice: RemovalNotice, pods: string, volumes: string) => ({
    text: `this server is no longer a member, because ${notice.name} was ${eventText(notice)}. ${pods}`,
    separator: '. ',
    remedy: `Copy any data that you need from its volumes in ${volumes}. Then switch it off, or run skein uninstall --state, which keeps the volumes, and join again`,
  }),
)
