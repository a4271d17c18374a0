import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { Reply } from './api.ts'

const { string, optional } = field

/** One request to the API. A body that exceeds the admin socket's limit is passed in `bodyFile`. */
export const importRequestCall = adminCall('import-request', {
  method: string,
  path: string,
  body: optional(string),
  bodyFile: optional(string),
})
  .reads(({ method }) => method === 'GET')
  .withoutHistory()
  .logs('method', 'path')
  .returns<Reply>()

export const importNodeCall = adminCall('import-node').reads().returns<{ nodeName: string; volumeDirectory: string }>()
