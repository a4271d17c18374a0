import { warningCauses } from '../../agent/framework/warning.ts'
import { warningCatalogue } from '../../agent/node/warning-catalogue.ts'
import { code, plain, table } from './markdown.ts'

export async function warningsPage(): Promise<string[]> {
  const kinds = await warningCatalogue()
  const rows = (section: 'check' | 'risk' | 'other') =>
    kinds
      .filter((kind) => (kind.isHealthCheck ? 'check' : kind.part === 'risk' ? 'risk' : 'other') === section)
      .map((kind) => [
        code(kind.code),
        kind.severity,
        kind.scope,
        plain(kind.summary),
        plain(kind.remedy),
        kind.causedBy.join(', ') || 'none',
      ])
  const head = ['Code', 'Severity', 'Scope', 'Meaning', 'Remedy', 'Causes']
  return [
    '# Warning codes and remedies',
    '`skein status` prints each active warning with its code in brackets. Alerts, metrics and the web dashboard use the same codes, and a\n' +
      'code never changes. An active warning often includes a more specific remedy than this page. To silence a warning,\n' +
      '[acknowledge it](../tasks/health.md#acknowledge-a-warning-or-accept-a-risk).',
    '- **Severity** is `critical` if workloads, data or the control plane are affected now, and `warning` otherwise.\n' +
      '- **Scope** is `node` for a problem of the reporting node, and `cluster` for a problem that is the same whichever node reports it.\n' +
      '- **Causes** are the [other faults](#causes) that can explain the warning.',
    '## Failed health checks',
    'These warnings mark the node as unhealthy. They make `skein status --strict` fail, set the Node condition `HealthCheckFailing`, and are\n' +
      'alerted without delay. See [health checks](../tasks/health.md#check-one-node).',
    table(head, rows('check')),
    '## Risks',
    '`skein health` lists these codes under "At risk". [Some of them](health.md#risks) appear only there, and send no alert.',
    table(head, rows('risk')),
    '## Other warnings',
    table(head, rows('other')),
    '## Causes',
    'While one of its causes is present, `skein health` and alerts list a warning under the incident of that cause. A warning that is\n' +
      'more than a minute older than the cause stays a separate incident.',
    table(['Cause', 'Meaning'], Object.entries(warningCauses)),
  ]
}
