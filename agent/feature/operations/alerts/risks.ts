import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'
import { isExposed, type Receiver } from './receiver.ts'

export const noAlertDestination = defineRisk(
  {
    code: 'no-alert-destination',
    summary: 'The cluster has no webhook or email receiver for alerts.',
    remedy: 'Add a receiver with skein notify add.',
  },
  () => ({ text: 'nobody is notified of a failure, because alerts have no receiver' }),
)

export const noHeartbeat = defineRisk(
  {
    code: 'no-heartbeat',
    summary: 'No outside service notices when all servers are down or offline.',
    remedy: 'Run skein notify add NAME --heartbeat-file FILE.',
  },
  () => ({ text: 'nobody is notified if all servers fail at once, because no heartbeat is sent' }),
)

export const mailUnverified = defineRisk(
  {
    code: 'mail-unverified',
    summary: 'An email receiver sends alerts to a server whose certificate is not verified.',
    remedy: 'Remove the receiver, add it again with --tls required, and test it.',
  },
  (name: string) => ({ subject: name, text: `others on the network could read the alerts for the receiver ${name}` }),
)

export function alertRisks(receivers: readonly Receiver[]): RiskFindings {
  const heartbeats = receivers.filter(({ way }) => way.kind === 'heartbeat').length
  return {
    risks: [
      ...(receivers.length > heartbeats ? [] : [noAlertDestination()]),
      ...(heartbeats > 0 ? [] : [noHeartbeat()]),
      ...receivers.flatMap(({ name, way }) => (isExposed(way) ? mailUnverified(name) : [])),
    ],
  }
}
