import { defineWarning } from '../../../framework/warning.ts'

/** By the servers that have a copy of the log. */
const noQuorumRemedies = {
  several: "start the site's other servers; if they are certainly off, run skein site takeover",
  'only-here': "only this server still has the site's log, so run skein site takeover",
  'not-here':
    "this server's file site-log/log is new or was lost, so start the site's other servers, or restore the site's connection if none has the log",
}

export const siteLogNoQuorum = defineWarning(
  {
    code: 'site-log-no-quorum',
    severity: 'critical',
    scope: 'node',
    causedBy: ['neighbour', 'no-quorum', 'return'],
    asConsequence: 'with-remedy',
    summary:
      'The site has no quorum of its own, so no volume fails over and no new pod of a StatefulSet or CronJob starts in its namespaces.',
    remedy:
      "Start the site's other servers, or restore its connection. If they are certainly off, run skein site takeover.",
  },
  (site: string, copies: keyof typeof noQuorumRemedies = 'several') => ({
    text: `site ${site} has no quorum of its own, so its databases cannot fail over`,
    remedy: noQuorumRemedies[copies],
  }),
)

export const siteLogWaiting = defineWarning(
  {
    code: 'site-log-waiting',
    severity: 'warning',
    scope: 'node',
    causedBy: ['neighbour'],
    summary:
      'A site with a protected namespace has no quorum of its own yet, so its databases and CronJobs still depend on its connection.',
    remedy: 'Start or remove each server of the site.',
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
