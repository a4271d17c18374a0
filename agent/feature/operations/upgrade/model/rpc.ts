import { isEmpty } from '../../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import { parseManifest } from '../../../../release/manifest.ts'
import { parseSigningKey } from '../../../../release/signature.ts'
import type { NodeFacts } from '../plan/order.ts'
import type { Progress } from '../shared/kind.ts'

export interface Overview extends Progress {
  version: string
  isRollback?: boolean
  /** In a dry run with `isUploaded`: the release's files that need no upload. */
  storedFiles?: string[]
  /** When a rollback stops being possible. */
  confirmsAt?: string
  /** In the order of the rollout. */
  nodes: (NodeFacts & { isWindowOpen: boolean; version?: string; receivedBytes?: number })[]
}

export type Action = 'pause' | 'resume' | 'resume-reboots' | 'abort' | 'rollback' | 'confirm'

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
  /** Instead of `directory`: the executables are among this node's uploads. */
  isUploaded: flag,
  isDryRun: flag,
})
  .reads(({ isDryRun }) => isDryRun === true)
  .logsAs(({ spec: { manifest, canary, ignoreWindows } }) => {
    const { version, commit } = parseManifest(manifest)
    return { version, commit, canary, ignoreWindows }
  })
  .returns<Overview>()

/** `awaitsConfirmation` is about an upgrade by hand. */
export const upgradeStatusCall = adminCall('upgrade-status')
  .reads()
  .delegable()
  .returns<{ upgrade?: Overview; awaitsConfirmation?: true }>()

export const steerUpgradeCall = adminCall('upgrade-steer', { action: field.string }).logs('action').returns<void>()

/** `add` is a public key, and `remove` a fingerprint. */
export const trustCall = adminCall('upgrade-trust', { add: text, remove: text })
  .reads(isEmpty)
  .logsAs(({ add, remove }) => ({ add: add && parseSigningKey(add).fingerprint, remove }))
  .returns<{ fingerprints: string[] }>()
