import { defineWarning } from '../../../framework/warning.ts'
import { megabytesText } from './usage.ts'

export const trafficBudgetExceeded = defineWarning(
  {
    code: 'traffic-budget-exceeded',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "The server's traffic outside its local network has exceeded its daily budget.",
    remedy: 'Run skein network --traffic on the node to see the purpose of the traffic, or raise --traffic-budget.',
  },
  (budgetBytes: number) => ({
    text: `today's traffic of this node has exceeded its budget of ${megabytesText(budgetBytes)} MB`,
    remedy: 'see skein network --traffic',
  }),
)

export const controlTrafficHigh = defineWarning(
  {
    code: 'control-traffic-high',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "The node's control traffic today is several times its usual daily amount.",
    remedy:
      'Look for a client that writes often with skein log, for unstable links with skein status, and for open dashboards.',
  },
  (usualBytes: number) => ({
    text: `today's control traffic of this node is far above its usual ${megabytesText(usualBytes)} MB a day`,
    remedy: 'see skein network --traffic, and skein log for frequent writes',
  }),
)
