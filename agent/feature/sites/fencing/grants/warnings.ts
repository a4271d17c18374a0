import { defineWarning } from '../../../../framework/warning.ts'
import type { Mode } from '../protocol/contract.ts'

export const guardUnreachable = defineWarning(
  {
    code: 'fencing-guard-unreachable',
    severity: 'warning',
    scope: 'node',
    causedBy: ['named-node', 'cpu', 'guard', 'guard-port'],
    signals: 'guard-port',
    summary: "The guard of another server in the site does not respond, although that server's agent does.",
    remedy: "Allow the guards' UDP port between the site's servers, and check that no other program uses it.",
  },
  (nodes: string[], port: number, mode: Mode['name']) => ({
    aboutNodes: nodes,
    text: `the guard on ${nodes.join(', ')} does not respond, so ${mode === 'grants' ? 'a restart of an agent can freeze protected pods' : 'failover is slower and relies on ARP'}`,
    remedy: `allow UDP port ${port} between the site's servers, and check that no other program uses it`,
  }),
)
