import { defineWarning } from '../../../framework/warning.ts'

export const siteLogNoQuorum = defineWarning(
  {
    code: 'site-log-no-quorum',
    severity: 'critical',
    scope: 'node',
    causedBy: ['neighbour', 'no-quorum', 'return'],
    asConsequence: 'with-remedy',
    summary:
      "The site's log has no quorum, so no volume fails over and no new pod of a StatefulSet or CronJob starts in its namespaces.",
    remedy:
      "Start the site's other servers, or restore its connection. If they are certainly off, run skein site takeover.",
  },
  (site: string, hasOnlyCopy: boolean = false) => ({
    text: `site ${site} has no quorum of its own, so its databases cannot fail over`,
    remedy: hasOnlyCopy
      ? "only this server still has the site's log, so run skein site takeover on it"
      : "start the site's other servers; if they are certainly off, run skein site takeover",
  }),
)

export const siteLogWaiting = defineWarning(
  {
    code: 'site-log-waiting',
    severity: 'warning',
    scope: 'node',
    causedBy: ['neighbour'],
    summary:
      'A site with a bound namespace has no log yet, so its databases and CronJobs still depend on its connection.',
    remedy: 'Upgrade all nodes, and start or remove each server of the site.',
  },
  (reason: string) => ({ text: reason }),
)

export const siteLogFailing = defineWarning(
  {
    code: 'site-log-failing',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: "The node cannot store its site's log, so it cannot take over from another server.",
    remedy: 'Free disk space, or repair the disk.',
  },
  (reason: string) => ({
    text: `the site log cannot be stored: ${reason}`,
    remedy: 'free disk space, or repair the disk',
  }),
)
