import { defineWarning } from '../../framework/warning.ts'

export const gracefulShutdownUnavailable = defineWarning(
  {
    code: 'graceful-shutdown-unavailable',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node cannot stop its pods or hand over its volumes before the machine shuts down.',
    remedy: 'Install D-Bus and start systemd-logind. Until then, drain the node before a reboot.',
  },
  (reason: string) => ({
    text: `this node cannot stop its pods before a shutdown, for which it needs systemd-logind: ${reason}`,
  }),
)
