import { defineWarning } from '../../../framework/warning.ts'

export const settingIgnored = defineWarning(
  {
    code: 'setting-ignored',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The configuration of an edge node has a key that only a full peer can apply.',
    remedy: 'Make the change on a full peer, and remove the key.',
  },
  ({ key, command }: { key: string; command: string }) => ({
    subject: key,
    text: `${key} has no effect on an edge node`,
    remedy: `remove the key, and run this on a full peer: ${command}`,
  }),
)

export const kubeconfigNotWritten = defineWarning(
  {
    code: 'kubeconfig-not-written',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The node cannot write the file of --write-kubeconfig.',
    remedy: 'Correct the path or the group. The node tries again every minute.',
  },
  (reason: string) => ({ text: `the kubeconfig was not written: ${reason}` }),
)

export const k3sOptionIgnored = defineWarning(
  {
    code: 'option-ignored',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The configuration has an option of k3s that has no effect.',
    remedy: 'Replace or remove the option, or list it in ignore-options. Then restart the agent.',
  },
  ({ name, text, advice }: { name: string; text: string; advice: string }) => ({ subject: name, text, remedy: advice }),
)
