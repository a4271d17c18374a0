import { defineWarning } from '../../../../framework/warning.ts'

export const receiverInvalid = defineWarning(
  {
    code: 'alert-receiver-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: "A receiver's Secret is invalid, so the receiver gets no alerts.",
    remedy: 'Correct or delete the Secret.',
  },
  (secret: string, reason: string) => ({
    subject: secret,
    text: `no alerts are sent to the receiver in the Secret ${secret}: ${reason}`,
  }),
)

export const deliveryFailed = defineWarning(
  {
    code: 'alert-delivery-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['offline'],
    asConsequence: 'redundant',
    summary: 'No node can deliver notifications to a receiver.',
    remedy: "Check the receiver's address and credentials with skein notify test NAME.",
  },
  (receiver: string, reason: string) => ({ subject: receiver, values: { NAME: receiver }, text: reason }),
)

export const statusUnavailable = defineWarning(
  {
    code: 'status-unavailable',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'cpu'],
    summary: 'The node cannot determine its own status.',
    remedy: "Check the node's disks and the agent's log.",
  },
  (reason: string) => ({ text: `this node cannot report its status: ${reason}` }),
)

export const tooManyWarnings = defineWarning(
  {
    code: 'too-many-warnings',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node has more warnings than it reports to other nodes.',
    remedy: 'Run skein status --node NAME.',
  },
  (count: number) => ({ text: `${count} more warnings are active on this node`, remedy: 'see skein status' }),
)
