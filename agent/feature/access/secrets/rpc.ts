import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

/** Also the JSON output of `skein secrets`. */
export interface EncryptionStatus {
  /** Only a node of release 0.6.0 reports `disabled`. */
  state: 'disabled' | 'rewriting' | 'enabled'
  /** The number of the key that encrypts new writes. */
  key: number
  secrets: SecretCounts
  /** History and snapshots from before this time have unencrypted Secrets. Absent if the cluster was created with encryption. */
  unencryptedUntil?: string
  /** Present once `--forget-history` was given. */
  erasure?: { node: string; state: 'erased' | 'erasing' | 'offline'; leftovers: string[] }[]
}

export interface SecretCounts {
  activeKey: number
  earlierKey: number
  unencrypted: number
}

export const statusCall = adminCall('secrets-status').reads().delegable().returns<EncryptionStatus>()

/** Responds when the request is stored. The nodes then work in the background. */
export const encryptCall = adminCall('secrets-encrypt', { forgetsHistory: field.boolean }).returns<object>()
