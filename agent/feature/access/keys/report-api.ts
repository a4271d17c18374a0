import type { JsonSchema } from '../../../../api/schema/validation/structural/schema.ts'
import { readObject } from '../../../../api/server/request/body.ts'
import { objectResponse } from '../../../../api/server/response/respond.ts'
import type { VirtualResource } from '../../../../api/server/verb/virtual.ts'
import { virtualKind } from '../../../../api/server/verb/virtual-kind.ts'
import { type KeyStatus, keyReportGroup } from './shared/key-status.ts'

const schema: JsonSchema = {
  type: 'object',
  description: 'A query for the state of key rotation. It is not stored, and contains no keys.',
  properties: {
    status: {
      type: 'object',
      description: 'The output of skein keys status.',
      'x-kubernetes-preserve-unknown-fields': true,
    },
  },
}

/** The kind that the dashboard reads. It names Secrets, so only cluster-admin may create it by default. */
export function keyReports(readStatus: () => Promise<KeyStatus>): VirtualResource {
  const resource: VirtualResource = virtualKind(keyReportGroup, 'KeyReport', schema, {
    verbs: ['create'],
    async answer(_serving, call) {
      call.requirePlainFormat()
      return objectResponse(call, { ...readObject(call, resource)(), metadata: {}, status: await readStatus() }, 201)
    },
  })
  return resource
}
