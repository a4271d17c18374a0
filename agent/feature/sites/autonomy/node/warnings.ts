import { autonomyLabel } from '../../../../../api/object/site.ts'
import { defineWarning } from '../../../../framework/warning.ts'

export const autonomyLabelInvalid = defineWarning(
  {
    code: 'autonomy-label-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: "A namespace's autonomy label has a value that has no effect.",
    remedy: 'Set the value to "site", or remove the label.',
  },
  (namespace: string, value: string) => ({
    subject: namespace,
    text: `namespace ${namespace} is not autonomous, because its label ${autonomyLabel} is "${value}"`,
    remedy: 'set it to "site", or remove it',
  }),
)

export const sitePortUnavailable = defineWarning(
  {
    code: 'site-port-unavailable',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'The node cannot listen on the port of the kubectl context "site". Failover in a cut-off site still works.',
    remedy: 'Free the port, or choose another with --site-port.',
  },
  (address: string) => ({
    subject: address,
    text: `the kubectl context "site" does not work, because this node cannot listen on ${address}`,
    remedy: 'free the port, or choose another with --site-port',
  }),
)

export const siteOnBranch = defineWarning(
  {
    code: 'site-on-branch',
    severity: 'warning',
    scope: 'node',
    causedBy: ['no-quorum'],
    summary:
      "The node's site has lost contact with the quorum, and manages its autonomous namespaces alone. Its changes are merged when the line returns.",
    remedy: 'Repair the connection. Until then, make changes with kubectl --context site.',
  },
  (site: string) => ({
    subject: site,
    text: `site ${site} works alone, and its changes are merged when a quorum is reachable`,
    remedy: 'make changes with kubectl --context site',
  }),
)

export const branchFull = defineWarning(
  {
    code: 'branch-full',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    summary: "The site's unmerged changes have reached their size limit, so the site refuses clients' writes.",
    remedy: 'Reconnect the site, so that its changes are merged.',
  },
  () => ({ text: "the site has too many unmerged changes, and refuses clients' writes until they are merged" }),
)

export const branchFailing = defineWarning(
  {
    code: 'branch-failing',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary:
      'The changes that the site makes while it is cut off could not be stored, read or merged. The node keeps trying.',
    remedy: "Check the node's free disk space and the site's connection.",
  },
  (error: string) => ({ text: `the site's own changes could not be stored, read or merged (${error})` }),
)

export const branchDamaged = defineWarning(
  {
    code: 'branch-damaged',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: "A file with the site's unmerged changes was damaged. Changes that only this node had stored may be lost.",
    remedy: 'Check the disk, and check with "skein log" that the changes were merged. A restart clears the warning.',
  },
  (text: string) => ({ text }),
)
