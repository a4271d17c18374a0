import { defineWarning } from '../../../../framework/warning.ts'

export const settingsFailed = defineWarning(
  {
    code: 'node-settings-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary:
      'A node was not healthy with new settings from the cluster and has undone them, so their rollout has stopped.',
    remedy: 'Correct the settings with skein node set or unset. To try them again, repeat the command.',
  },
  (node: string, reason: string) => ({
    subject: node,
    text: `the new settings failed on ${node}, and their rollout has stopped: ${reason}`,
  }),
)

export const settingsWaiting = defineWarning(
  {
    code: 'node-settings-waiting',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    plural: 'nodes lack their settings from the cluster',
    summary: 'A node cannot take its settings from the cluster, or has not joined yet. The other nodes continue.',
    remedy: 'Correct the problem that the warning names, or change the settings. See skein node settings.',
  },
  (node: string, reason: string) => ({ subject: node, text: `the settings for ${node} are not applied: ${reason}` }),
)
