import { defineWarning } from '../framework/warning.ts'

export const nodeSilent = defineWarning(
  {
    code: 'node-silent',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'No other node has a link to a node.',
    remedy: 'Run skein health, which says whether the server is dead or cut off, or only its agent does not respond.',
  },
  (node: string) => ({ subject: node, text: `${node} is unreachable`, remedy: 'run skein health to see why' }),
)
