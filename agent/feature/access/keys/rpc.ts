import type { RotationPhase } from '../../../../mesh/identity/keys/rotation-record.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { KeyStatus } from './shared/key-status.ts'

export interface RotateRequest {
  stolen: string[]
  isExposed: boolean
  sinceMs?: number
  retireAfterMs?: number
  recoveryPublicKey?: string
  /** Gives up the data of a stolen node even if the node is connected. */
  isForced?: boolean
  /** See `Exposure`. */
  keptCertificate?: string
  /** Only checks the request. */
  isDryRun?: boolean
}

export const rotateKeysCall = adminCall('keys-rotate', {
  stolen: field.array(field.string),
  isExposed: field.boolean,
  sinceMs: field.optional(field.number),
  retireAfterMs: field.optional(field.number),
  recoveryPublicKey: field.optional(field.string),
  isForced: field.optional(field.boolean),
  keptCertificate: field.optional(field.string),
  isDryRun: field.optional(field.boolean),
})
  .reads(({ isDryRun }) => isDryRun === true)
  .logs('stolen', 'keptCertificate')
  .returns<{ warnings: string[] }>()

/** Yields the current phase and each later one. */
export const watchRotationCall = adminCall('keys-watch').reads().delegable().streams<RotationPhase>()
export const keyStatusCall = adminCall('keys-status').reads().delegable().returns<KeyStatus>()
export const retireKeysCall = adminCall('keys-retire').returns<void>()
export const admitCall = adminCall('keys-admit', { name: field.string }).logs('name').returns<{ admitted: string[] }>()
