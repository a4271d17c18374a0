import { defineWarning } from './warning.ts'

export const componentFailed = defineWarning(
  {
    code: 'component-failed',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'store'],
    signals: (name) => (name === 'runtime' || name === 'network' ? 'runtime' : undefined),
    summary: 'A component of the agent has failed.',
    remedy: "Read the agent's log, correct the cause, and restart the agent.",
  },
  (name: string, message: string) => ({ subject: name, text: `this node's ${name} has failed: ${message}` }),
)

export const moreInNamespace = defineWarning(
  {
    code: 'namespace-warnings-more',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A namespace has more than the 10 warnings that a node lists for it.',
    remedy: 'Run skein status --output json on the node to see all of them.',
  },
  (namespace: string, count: number) => ({
    subject: namespace,
    text: `${count} more ${count === 1 ? 'warning is' : 'warnings are'} active in the namespace ${namespace}`,
    remedy: 'see skein status --output json',
  }),
)

export const componentStarting = defineWarning(
  {
    code: 'component-starting',
    severity: 'warning',
    scope: 'node',
    causedBy: ['return', 'cpu', 'store', 'runtime'],
    summary: 'The node is not ready because a component is still starting.',
    remedy: "If this lasts, run skein status and read the agent's log.",
  },
  (name: string) => ({ subject: name, text: `this node is not ready: its ${name} is still starting` }),
)

/** No pod can start without these features. */
const podFeatures = ['payload-space', 'unpacking', 'payload', 'network-links', 'network-address', 'network', 'runtime']

export const featureFailed = defineWarning(
  {
    code: 'feature-failed',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: ['disk-full', 'disk-failed'],
    signals: (name) => (podFeatures.includes(name) ? 'runtime' : undefined),
    summary: 'An optional feature cannot start. The node runs without it, and without the features that need it.',
    remedy: 'Correct the cause that the warning names. The node tries again every minute.',
  },
  (name: string, message: string, others: readonly string[]) => ({
    subject: name,
    text: `the feature ${name} is not running: ${message}${others.length > 0 ? ` (also affected: ${others.join(', ')})` : ''}`,
  }),
)

export const reportFailed = defineWarning(
  {
    code: 'report-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'cpu'],
    summary: 'A feature cannot report its status, warnings or metrics, so they are missing or out of date.',
    remedy: "If this lasts, read the agent's log, and report it with skein support-bundle.",
  },
  (feature: string, report: string, message: string) => ({
    subject: `${feature}/${report}`,
    text: `the feature ${feature} cannot report its ${report}: ${message}`,
  }),
)

export const siteStepFailing = defineWarning(
  {
    code: 'site-step-failing',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'neighbour', 'no-quorum', 'store', 'runtime'],
    summary:
      'Work on the pods, volumes or failovers of a site has failed for a minute, so pods may not start or fail over.',
    remedy: 'Correct the cause that the warning names. The node keeps trying.',
  },
  (task: string, cause: string) => ({ subject: task.replaceAll(' ', '-'), text: `this node cannot ${task}: ${cause}` }),
)
