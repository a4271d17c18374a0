import { adminCall } from '../../framework/admin-rpc.ts'
import { field } from '../../framework/request-schema.ts'

/** A voter, and whether it has just responded. This node always responds. */
export interface VoterReachability {
  name: string
  key?: string
  answers: boolean
}

/** What `skein recover` shows before it asks for confirmation. */
export interface RecoveryPreview {
  clusterName: string
  voters: VoterReachability[]
  /** A leader has just confirmed its quorum. Links to most voters do not prove one. */
  majorityAnswers: boolean
  revision: number
}

export const recoveryPreviewCall = adminCall('recovery-outlook').reads().delegable().returns<RecoveryPreview>()

/** Schedules the recovery for the node's next start. `clusterName` is the user's confirmation. */
export const recoverCall = adminCall('recover', { clusterName: field.string })
  .withoutHistory()
  .logs('clusterName')
  .returns<void>()

/** Makes a start in the next minutes set the node's log aside, and download the cluster state. */
export const resetLogCall = adminCall('node-reset-log').returns<void>()
