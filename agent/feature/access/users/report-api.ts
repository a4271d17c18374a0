import type { JsonSchema } from '../../../../api/schema/validation/structural/schema.ts'
import { readObject } from '../../../../api/server/request/body.ts'
import { objectResponse } from '../../../../api/server/response/respond.ts'
import type { VirtualResource } from '../../../../api/server/verb/virtual.ts'
import { virtualKind } from '../../../../api/server/verb/virtual-kind.ts'
import { reportGroup } from './shared/summary.ts'
import type { UserCertificates } from './user-certificates.ts'

const schema: JsonSchema = {
  type: 'object',
  description: 'A query for the client certificates and the revoked users. It is not stored.',
  properties: {
    status: {
      type: 'object',
      description: 'The output of skein user list.',
      'x-kubernetes-preserve-unknown-fields': true,
    },
  },
}

/** The kind that the dashboard reads. No default role but cluster-admin allows it. */
export function userReports(certificates: Pick<UserCertificates, 'overview'>): VirtualResource {
  const resource: VirtualResource = virtualKind(reportGroup, 'UserReport', schema, {
    verbs: ['create'],
    async answer(_serving, call) {
      call.requirePlainFormat()
      return objectResponse(
        call,
        { ...readObject(call, resource)(), metadata: {}, status: certificates.overview() },
        201,
      )
    },
  })
  return resource
}
