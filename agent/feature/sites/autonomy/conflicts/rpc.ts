import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { Conflict, ResolutionStatus } from '../shared/conflict-kind.ts'

export const listCall = adminCall('conflicts-list', {}).returns<Conflict[]>()
export const getCall = adminCall('conflicts-get', { name: field.string }).returns<Conflict>()
export const resolveCall = adminCall('conflicts-resolve', {
  name: field.string,
  keepsSite: field.boolean,
  dryRun: field.boolean,
}).returns<ResolutionStatus & { warnings: string[] }>()
