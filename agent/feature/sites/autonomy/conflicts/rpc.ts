import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { Conflict, ResolutionStatus } from '../shared/conflict-kind.ts'

export const listCall = adminCall('conflicts-list', {}).reads().returns<Conflict[]>()
export const getCall = adminCall('conflicts-get', { name: field.string }).reads().returns<Conflict>()
export const resolveCall = adminCall('conflicts-resolve', {
  name: field.string,
  keepsSite: field.boolean,
  dryRun: field.boolean,
})
  .reads(({ dryRun }) => dryRun)
  .withoutHistory()
  .logs('name')
  .returns<ResolutionStatus & { warnings: string[] }>()
