import { defineWarning } from '../../../../framework/warning.ts'

export const serverYielded = defineWarning(
  {
    code: 'server-yielded',
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['disk-full', 'disk-failed', 'named-node', 'runtime'],
    signals: 'runtime',
    summary: 'A server has given up its protected pods, because its disk or its container runtime has failed.',
    remedy: 'Read skein status --node NODE and dmesg on that server, and repair or replace it.',
  },
  (node: string, reason: string) => ({
    subject: node,
    aboutNodes: [node],
    values: { NODE: node },
    text: `${node} has yielded its protected pods, because ${reason}`,
  }),
)

export const yieldRefused = defineWarning(
  {
    code: 'server-cannot-yield',
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['disk-full', 'disk-failed', 'named-node', 'runtime'],
    signals: 'runtime',
    summary: 'A server cannot run its protected pods, and no other server can take them over.',
    remedy: 'Repair that server, or correct what keeps the standby from taking over.',
  },
  (node: string, reason: string, obstacle: string) => ({
    subject: node,
    aboutNodes: [node],
    text: `${node} cannot run its protected pods (${reason}), and no server takes them over: ${obstacle}`,
  }),
)
