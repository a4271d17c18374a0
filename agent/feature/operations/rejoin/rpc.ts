import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

/** What the command needs to compute invitations, so that the recovery key never reaches the node. */
export interface InvitationTargets {
  lineage: string
  recoveryPublicKey?: string
  keys: string[]
}

export const invitationTargetsCall = adminCall('node-invitation-targets', {
  names: field.array(field.string),
})
  .reads()
  .returns<InvitationTargets>()

/** `proofs` has an invitation for each node key. */
export const inviteCall = adminCall('node-invite', { proofs: field.record(field.string) })
  .logsAs(({ proofs }) => ({ nodes: Object.keys(proofs) }))
  .returns<void>()

/** The token is a secret. The node restarts after its response. */
export const rejoinCall = adminCall('node-rejoin', { token: field.string })
  .withoutHistory()
  .returns<{ needsReboot: boolean }>()
