import { defineWarning } from '../../../framework/warning.ts'

export const siteCutOffWarning = defineWarning(
  {
    code: 'site-cut-off',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['named-node'],
    summary: 'No node of a site is reachable. Its pods may still be running.',
    remedy: "Check the site's internet connection and power. If the site will not return, run skein site lost NAME.",
  },
  (site: string) => ({
    subject: site,
    aboutSite: site,
    values: { NAME: site },
    text: `the site ${site} is cut off: none of its nodes is reachable`,
  }),
)

export const siteLostWarning = defineWarning(
  {
    code: 'site-lost',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['named-node'],
    summary: 'A cut-off site was given up, so its pods are replaced in other sites.',
    remedy: 'Reconnect the site, or remove its nodes with skein node remove.',
  },
  (site: string) => ({
    subject: site,
    aboutSite: site,
    text: `the site ${site} is lost: its pods are replaced in other sites, except those of its protected namespaces`,
  }),
)

export const siteUnknownWarning = defineWarning(
  {
    code: 'site-unknown',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A maintenance window, an address pool or a SiteDeployment names a site that has no node.',
    remedy: 'Correct or remove the entry. If the site has a new name, run skein site rename OLD NEW.',
  },
  (what: string, site: string, object: string, others: number) => ({
    subject: what.replaceAll(' ', '-'),
    values: { OLD: site },
    text: `the ${what} of ${site} in ${object} has no effect: no node is in that site${others > 0 ? ` (and ${others} more)` : ''}`,
  }),
)

export const unconfirmedSiteWarning = defineWarning(
  {
    code: 'edge-site-unconfirmed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary:
      'An edge node is in no site, because its token names none and the site that it chose has protected namespaces.',
    remedy: 'If you know the node, set its label skein.local/site. Otherwise remove it with skein node remove.',
  },
  (node: string, site: string) => ({
    subject: node,
    text: `the edge node ${node} waits to join the site ${site}, which would give it Secrets of the protected namespaces`,
    remedy: `if you know this node, run kubectl label node ${node} skein.local/site=${site}; otherwise run skein node remove ${node}`,
  }),
)

export const movedServerWarning = defineWarning(
  {
    code: 'site-server-moved',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A server seems to have left its site, but stays in it because it holds data of a protected namespace.',
    remedy: 'Bring it back. If it was moved on purpose, set its label skein.local/site.',
  },
  (node: string, site: string) => ({
    subject: node,
    text: `${node} is no longer on the network of the site ${site}, but stays in that site because it holds protected data`,
    remedy: `bring it back; if it was moved on purpose, drain it and run kubectl label node ${node} --overwrite skein.local/site=SITE`,
  }),
)

export const bindingWarning = defineWarning(
  {
    code: 'namespace-binding',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A namespace names a site, but the site has no node, or the label is from before the upgrade.',
    remedy:
      'Add a node to the site, or give a node that site in its label skein.local/site. Otherwise confirm the label as the message says, or remove it from the namespace.',
  },
  (namespace: string, problem: string) => ({ subject: namespace, text: `the namespace ${namespace} ${problem}` }),
)
