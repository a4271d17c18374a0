import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'
import { reportOf } from '../../../network/ownership/node-report.ts'
import { isSshListener } from '../../../network/ownership/ssh-port.ts'

export const sshPortTaken = defineRisk(
  {
    code: 'ssh-port-taken',
    summary: 'A Service or pod that was granted port 22 before the upgrade has taken it from sshd.',
    remedy: "Move sshd to another port, or remove port 22 from the namespace's annotation skein.local/allowed-ports.",
  },
  (node: string) => ({
    subject: node,
    text: `SSH connections to ${node} may not reach sshd, because a Service or pod has port 22`,
  }),
)

export function sshRisks(nodes: readonly Node[]): RiskFindings {
  return {
    risks: nodes.flatMap((node) => {
      const { keepsSshPort, listeners } = reportOf(node)
      return keepsSshPort === false && listeners.some(isSshListener) ? sshPortTaken(node.metadata!.name!) : []
    }),
  }
}
