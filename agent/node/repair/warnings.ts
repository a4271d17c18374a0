import { defineWarning } from '../../framework/warning.ts'

export const nodeWithoutRuntime = defineWarning(
  {
    code: 'node-without-runtime',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['disk-full', 'disk-failed', 'named-node', 'runtime'],
    signals: 'runtime',
    summary: "Another node's agent is running, but its pod network or container runtime is not.",
    remedy: 'Correct the cause on that node. It recovers without a restart.',
  },
  (node: string, cause: string) => ({
    subject: node,
    aboutNodes: [node],
    text: `node ${node} cannot run pods: ${cause}`,
  }),
)
