import { adminCall } from '../../framework/admin-rpc.ts'
import { field } from '../../framework/request-schema.ts'

/** A voter, and whether it has just responded. This node always responds. */
export interface VoterAnswer {
  name: string
  answers: boolean
}

/** What `skein recover` shows before it asks for confirmation. */
export interface RecoveryOutlook {
  clusterName: string
  voters: VoterAnswer[]
  majorityAnswers: boolean
  revision: number
}

export const recoveryOutlookCall = adminCall('recovery-outlook').returns<RecoveryOutlook>()

/** Schedules the recovery for the node's next start. `clusterName` is the user's confirmation. */
export const recoverCall = adminCall('recover', { clusterName: field.string }).returns<void>()
