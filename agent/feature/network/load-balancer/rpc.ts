import { adminCall, type RequestOf } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { PoolsInUse } from './shared/responses.ts'

/** What `skein pool list` shows. */
export interface PoolList {
  pools: { name: string; addresses: string[]; fault?: string; site?: string }[]
  addresses: PoolsInUse['addresses']
}

/** Creates an IPAddressPool and its L2Advertisement. */
export const addPoolCall = adminCall('pool-add', {
  name: field.string,
  addresses: field.array(field.string),
  site: field.optional(field.string),
})
  .delegable()
  .logs('name', 'addresses', 'site')
  .returns<{ name: string; addresses: string[]; site?: string }>()

export type NewPool = RequestOf<typeof addPoolCall>

export const listPoolsCall = adminCall('pool-list').reads().delegable().returns<PoolList>()

/** Installs the CRDs for pools and advertisements. */
export const enablePoolsCall = adminCall('pool-enable').returns<Record<string, never>>()

/** Deletes an IPAddressPool and the L2Advertisement that was created with it. */
export const removePoolCall = adminCall('pool-remove', {
  name: field.string,
  force: field.optional(field.boolean),
})
  .delegable()
  .logs('name')
  .returns<{ name: string }>()
