import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export interface SiteWitness {
  site: string
  /** `KEY@HOST:PORT` */
  witness: string
  /** The servers that use it. One without a `problem` has just reached it. */
  servers: { name: string; problem?: string }[]
}

const site = field.optional(field.string)

export const witnessStatusCall = adminCall('witness-status').reads().returns<SiteWitness[]>()

export const setWitnessCall = adminCall('witness-set', { address: field.string, site })
  .logs('address', 'site')
  .returns<SiteWitness>()

export const removeWitnessCall = adminCall('witness-remove', { site }).logs('site').returns<{ site: string }>()
