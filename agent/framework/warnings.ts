import { defineWarning } from './warning.ts'

export const componentFailed = defineWarning(
  {
    code: 'component-failed',
    severity: 'critical',
    scope: 'node',
    summary: 'A component of the agent has failed.',
    remedy: "Read the agent's log, correct the cause, and restart the agent.",
  },
  (name: string, message: string) => ({ subject: name, text: `this node's ${name} has failed: ${message}` }),
)

export const componentStarting = defineWarning(
  {
    code: 'component-starting',
    severity: 'warning',
    scope: 'node',
    summary: 'The node is not ready because a component is still starting.',
    remedy: "If this lasts, run skein status on the node and read the agent's log.",
  },
  (name: string) => ({ subject: name, text: `this node is not ready: its ${name} is still starting` }),
)
