import { defineWarning } from '../framework/warning.ts'

export const nodeSilent = defineWarning(
  {
    code: 'node-silent',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'No other node has a link to a node.',
    remedy: "Check the node's power and network, then run skein status on it.",
  },
  (node: string) => ({ subject: node, text: `${node} is down`, remedy: 'check its power and its network' }),
)
