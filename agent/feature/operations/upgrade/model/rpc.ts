import { isEmpty } from '../../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { NodeFacts } from '../plan/order.ts'
import type { Progress } from '../shared/kind.ts'

export interface Overview extends Progress {
  version: string
  /** When a rollback stops being possible. */
  confirmsAt?: string
  /** In the order of the rollout. */
  nodes: (NodeFacts & { isWindowOpen: boolean; version?: string; receivedBytes?: number })[]
}

export type Action = 'pause' | 'resume' | 'abort' | 'rollback' | 'confirm'

const [text, flag] = [field.optional(field.string), field.optional(field.boolean)]

export const startUpgradeCall = adminCall('upgrade-start', {
  spec: field.object({
    manifest: field.string,
    signature: field.string,
    url: text,
    canary: text,
    ignoreWindows: flag,
    confirmAfter: text,
    healthTimeout: text,
    minHealthy: text,
  }),
  /** The release's directory on this server. */
  directory: text,
  isDryRun: flag,
})
  .reads(({ isDryRun }) => isDryRun === true)
  .returns<Overview>()

export const upgradeStatusCall = adminCall('upgrade-status').reads().delegable().returns<{ upgrade?: Overview }>()

export const steerUpgradeCall = adminCall('upgrade-steer', { action: field.string }).logs('action').returns<void>()

/** `add` is a public key, and `remove` a fingerprint. */
export const trustCall = adminCall('upgrade-trust', { add: text, remove: text })
  .reads(isEmpty)
  .logs('remove')
  .returns<{ fingerprints: string[] }>()
