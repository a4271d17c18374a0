import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'

/** Verifies the copies that may take over from this node. Describes the volumes for which that has not succeeded yet. */
export const verifySuccessorsCall = adminCall('volumes-verify-successors', { name: field.string })
  .reads()
  .returns<string[]>()
