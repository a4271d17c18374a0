import { defineWarning } from '../../../../framework/warning.ts'

export const upgradeFailed = defineWarning(
  {
    code: 'upgrade-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'An upgrade has stopped, usually because a node was not healthy with the new release.',
    remedy: "Read that node's log. Then run skein upgrade resume, rollback or abort.",
  },
  (message: string) => ({ text: `the upgrade has stopped: ${message}` }),
)

export const upgradeBlocked = defineWarning(
  {
    code: 'upgrade-blocked',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'offline'],
    summary: 'This node cannot download, verify or install the executable of an upgrade.',
    remedy: 'Correct the problem that the warning names. The node tries again automatically.',
  },
  (message: string) => ({ text: `this node cannot be upgraded: ${message}` }),
)

export const upgradeIncomplete = defineWarning(
  {
    code: 'upgrade-incomplete',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'An upgrade or rollback leaves out a node that cannot replace its own executable.',
    remedy: 'Install the release on that server by hand, and restart its agent.',
  },
  (node: string, reason: string) => ({ subject: node, text: `install the release on ${node} by hand: ${reason}` }),
)

export const rebootFailed = defineWarning(
  {
    code: 'reboot-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'An automatic reboot has failed, so no further server is rebooted.',
    remedy: 'Repair the server. Then run skein upgrade resume-reboots.',
  },
  (node: string, reason: string) => ({ subject: node, text: `automatic reboots have stopped at ${node}: ${reason}` }),
)

export const rebootNeedsUnlocking = defineWarning(
  {
    code: 'reboot-needs-unlocking',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'This server is not rebooted automatically, because no method, or only its TPM, would unlock its encrypted data.',
    remedy: 'Reboot it and run skein unlock, or add a method with skein lock add.',
  },
  (hasTpm: boolean) => ({
    text: hasTpm
      ? 'this server needs a reboot, but only its TPM unlocks it, and that fails after a Secure Boot update'
      : 'this server needs a reboot, but its data would stay locked afterwards',
  }),
)

export const rebootDelayed = defineWarning(
  {
    code: 'reboot-delayed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'This server has refused an automatic reboot, or the reboot has waited an hour for a program or for the standby.',
    remedy:
      'Run skein site check, or check the package manager and systemd-inhibit --list on the server. It tries again automatically.',
  },
  (reason: string) => ({ text: `this server's reboot is delayed: ${reason}` }),
)
