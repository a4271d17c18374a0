import { defineWarning } from '../../../framework/warning.ts'

export const siteCutOffWarning = defineWarning(
  {
    code: 'site-cut-off',
    severity: 'warning',
    scope: 'cluster',
    summary: 'No node of a site is reachable. Its pods may still be running.',
    remedy: "Check the site's internet connection and power. If the site will not return, run skein site lost NAME.",
  },
  (site: string) => ({ subject: site, text: `the site ${site} is cut off: none of its nodes is reachable` }),
)

export const siteLostWarning = defineWarning(
  {
    code: 'site-lost',
    severity: 'warning',
    scope: 'cluster',
    summary: 'A cut-off site was given up, so its pods are replaced in other sites.',
    remedy: 'Reconnect the site, or remove its nodes with skein node remove.',
  },
  (site: string) => ({
    subject: site,
    text: `the site ${site} is lost: its pods are replaced in other sites, unless their namespace is bound to it`,
  }),
)

export const siteUnknownWarning = defineWarning(
  {
    code: 'site-unknown',
    severity: 'warning',
    scope: 'cluster',
    summary: 'A maintenance window, an address pool or a SiteDeployment names a site that has no node.',
    remedy: 'Correct or remove the entry. If the site has a new name, run skein site rename OLD NEW.',
  },
  (what: string, site: string, object: string, others: number) => ({
    subject: what.replaceAll(' ', '-'),
    text: `the ${what} of ${site} in ${object} has no effect: no node is in that site${others > 0 ? ` (and ${others} more)` : ''}`,
  }),
)

export const bindingWarning = defineWarning(
  {
    code: 'namespace-binding',
    severity: 'warning',
    scope: 'cluster',
    summary: 'A namespace names a site, but the site has no node, or the label is from before the upgrade.',
    remedy: 'Add a node to the site, confirm the label as the message says, or remove the label skein.local/site.',
  },
  (namespace: string, problem: string) => ({ subject: namespace, text: `the namespace ${namespace} ${problem}` }),
)

export const standbyNotReady = defineWarning(
  {
    code: 'standby-not-ready',
    severity: 'warning',
    scope: 'node',
    summary:
      "For five minutes, the site's other servers have lacked an image, capacity, a replica or the vote that they need to take over this server's bound namespaces.",
    remedy: 'Run skein site check, and correct what it lists under Standby.',
  },
  ({ node, subject, text, remedy }: Record<'node' | 'subject' | 'text' | 'remedy', string>, others: number) => ({
    text: `the standby could not take over from ${node}: ${subject}: ${text}${others > 0 ? ` (and ${others} more)` : ''}`,
    separator: '. ',
    remedy,
  }),
)

export const pvcUnprotected = defineWarning(
  {
    code: 'pvc-unprotected',
    severity: 'warning',
    scope: 'cluster',
    summary: "A PVC of a bound namespace has a local-path volume from before the binding or the site's second server.",
    remedy: 'Run skein protect NAMESPACE, which restarts the pods of the PVC once.',
  },
  (namespace: string, [first, ...others]: string[]) => ({
    subject: namespace,
    object: `${namespace}/${first}`,
    text: `the PVC ${namespace}/${first} has no replica, although its site has a second server${others.length > 0 ? ` (and ${others.length} more)` : ''}`,
    remedy: `run skein protect ${namespace}`,
  }),
)
