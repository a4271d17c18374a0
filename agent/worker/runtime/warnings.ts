import { defineWarning } from '../../framework/warning.ts'

export const cgroupControllerMissing = defineWarning(
  {
    code: 'cgroup-controller-missing',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The kernel lacks a cgroup controller.',
    remedy: "Enable the controller on the kernel's command line, then reboot.",
  },
  ({ name, cost, remedy }: { name: string; cost: string; remedy: string }) => ({
    subject: name,
    text: `this node has no ${name} cgroup controller (${cost})`,
    remedy,
  }),
)

export const registrySettingsInvalid = defineWarning(
  {
    code: 'registry-settings-invalid',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "A registry's hosts.toml is not valid TOML, so its mirrors and certificates are ignored.",
    remedy: 'Correct the file. No restart is needed.',
  },
  ({ file }: { file: string }) => ({ subject: file, text: `${file} is not valid TOML, so image pulls ignore it` }),
)

export const cniAddOnUnused = defineWarning(
  {
    code: 'cni-add-on-unused',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A pod installs a CNI plugin in a directory that the node does not read.',
    remedy: 'Set --cni-conf-dir to that directory and restart the agent, or remove the add-on.',
  },
  ({ pod, directory }: { pod: string; directory: string }) => ({
    object: pod,
    text: `pod ${pod} mounts ${directory}, but this node never calls CNI plugins that are configured there`,
  }),
)

export const podsCannotStart = defineWarning(
  {
    code: 'pods-cannot-start',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'cpu'],
    signals: 'runtime',
    summary: 'The container runtime has not been ready for 20 seconds, or has failed to create a sandbox for 30.',
    remedy:
      'Correct the stated error, or restart the agent with skein node restart. Running pods are not stopped by that.',
  },
  (error: string) => ({ text: `this node cannot start pods: ${error}` }),
)
