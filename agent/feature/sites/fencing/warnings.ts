import { defineWarning } from '../../../framework/warning.ts'

export const quorumRemedy =
  "reconnect or start the site's other servers; if they are certainly off, run skein site takeover"

export const podsFenced = defineWarning(
  {
    code: 'pods-fenced',
    severity: 'critical',
    scope: 'node',
    causedBy: ['neighbour', 'no-quorum', 'return', 'guard', 'guard-port'],
    asConsequence: 'with-remedy',
    summary:
      "Pods are frozen or cannot start, because the node lacks its site's quorum and another server may have replaced them.",
    remedy: "Reconnect or start the site's other servers. If they are certainly off, run skein site takeover.",
  },
  (pods: string[], areFrozen: boolean) => ({
    text: `another server may have replaced these pods, so they ${areFrozen ? 'are frozen' : 'do not start'}: ${pods.join(', ')}`,
    remedy: quorumRemedy,
  }),
)

export const guardFailing = defineWarning(
  {
    code: 'fencing-guard-failing',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    signals: 'guard',
    summary: 'The process that freezes pods on an isolated server does not work, so a database could run twice.',
    remedy: 'Free memory, and space in /run.',
  },
  (reason: string) => ({ text: `fencing does not work: ${reason}`, remedy: 'free memory, and space in /run' }),
)

export const watchdogRemedy =
  'install the kernel module softdog, or set RuntimeWatchdogSec=0 if systemd holds the hardware watchdog'

export const noWatchdog = defineWarning(
  {
    code: 'fencing-no-watchdog',
    part: 'risk',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'No watchdog resets this server if its guard hangs, so a database could then run twice.',
    remedy: 'Install the kernel module softdog, or set RuntimeWatchdogSec=0 if systemd holds the hardware watchdog.',
  },
  (reason: string) => ({ text: `fencing has no watchdog: ${reason}`, remedy: watchdogRemedy }),
)
