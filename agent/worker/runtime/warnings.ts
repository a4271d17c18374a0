import { defineWarning } from '../../framework/warning.ts'

export const cgroupControllerMissing = defineWarning(
  {
    code: 'cgroup-controller-missing',
    severity: 'warning',
    scope: 'node',
    summary: 'The kernel lacks a cgroup controller.',
    remedy: "Enable the controller on the kernel's command line, then reboot.",
  },
  ({ name, cost, remedy }: { name: string; cost: string; remedy: string }) => ({
    subject: name,
    text: `this node has no ${name} cgroup controller (${cost})`,
    remedy,
  }),
)
