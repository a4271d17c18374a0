import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { Unlocker } from '../shared/summary.ts'

export interface LockStatus {
  state: 'unencrypted' | 'encrypting' | 'locked' | 'unlocked'
  /** While encrypting. */
  step?: string
  /** `problem` is the reason why the last attempt or trial failed. */
  unlockers: (Unlocker & { problem?: string })[]
  encrypted?: string[]
  /** Places that may hold data of this node. */
  unencrypted?: { path: string; reason: string }[]
}

export interface LockReport {
  lock: LockStatus
  failure?: string
  remnants?: string
}

declare module '../../../../framework/status.ts' {
  interface NodeStatus {
    /** Absent on a node that is not encrypted. */
    lock?: LockStatus
  }
}

const choice = { methods: field.array(field.string), keyFile: field.optional(field.string) }

/** In the state `encrypting`, the node restarts after its response. */
export const enableLockCall = adminCall('lock-enable', {
  ...choice,
  recoveryKey: field.string,
  wipes: field.optional(field.boolean),
})
  .logs('methods')
  .returns<LockStatus>()
/** The node restarts after its response. */
export const rotateLockCall = adminCall('lock-rotate', {
  recoveryKey: field.string,
  wipes: field.optional(field.boolean),
}).returns<LockStatus>()
export const addMethodsCall = adminCall('lock-add', choice).logs('methods').returns<LockStatus>()
export const removeMethodCall = adminCall('lock-remove', { method: field.string }).logs('method').returns<LockStatus>()
export const testLockCall = adminCall('lock-test').withoutHistory().returns<LockStatus>()
export const approveCall = adminCall('lock-approve', { node: field.string, address: field.string })
  .logs('node', 'address')
  .returns<void>()
/** `failure` and `remnants` are the outcome of the last conversion. */
export const lockStatusCall = adminCall('lock-status').reads().returns<LockReport>()
