import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'

/** Without a site and a node, the change is for all nodes. It amounts to root on them, so it is not delegable. */
export const changeSettingsCall = adminCall('node-settings-change', {
  site: field.optional(field.string),
  node: field.optional(field.string),
  /** `KEY=VALUE` each. */
  set: field.array(field.string),
  unset: field.array(field.string),
})
  // A refused value may be a secret. The history has the accepted values.
  .logsAs(({ site, node, set, unset }) => ({
    site,
    node,
    set: set.map((text) => /^([a-z-]{1,64})=/.exec(text)?.[1]),
    unset,
  }))
  .returns<{ outcome: 'changed' | 'retried' | 'unchanged'; notes: string[] }>()

export interface NodeProgress {
  node: string
  site: string
  state: string
  message: string
}

export const settingsRolloutCall = adminCall('node-settings-rollout')
  .reads()
  .returns<{ settings: { scope: string; key: string; value: string }[]; nodes: NodeProgress[] }>()

export interface NodeValue {
  key: string
  /** What the agent runs with. Empty for the default. */
  value: string
  source: string
  /** What the cluster asks for, if that is not in force. */
  note: string
}

export const nodeValuesCall = adminCall('node-settings-values').reads().returns<{ node: string; values: NodeValue[] }>()
