import { defineWarning } from '../../../framework/warning.ts'

export const flagsDiffer = defineWarning(
  {
    code: 'flags-differ',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'This node has --encrypt always or --disable, and other nodes do not. Each node follows its own flags.',
    remedy:
      'Set the flag on every node and restart the agents, or acknowledge the warning if the difference is intended.',
  },
  (flag: string, names: string[]) => ({
    subject: flag,
    text: `--${flag} is set on this node, but not on ${names.slice(0, 5).join(', ')}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`,
  }),
)
