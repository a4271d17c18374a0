import { adminCall } from '../../../../framework/admin-rpc.ts'
import { field } from '../../../../framework/request-schema.ts'
import type { SiteReport } from '../check/finding.ts'

export interface Protection {
  namespace: string
  site: string
  /** What remains to be changed, as phrases. */
  steps: string[]
  /** The PVCs to convert, as NAMESPACE/NAME. */
  conversions: string[]
  /** What must still happen by itself before the namespace is protected. */
  awaited: string[]
  notes: string[]
  /** The site's check, as it will be when nothing remains or is awaited. */
  report: SiteReport
}

const request = { namespace: field.string, site: field.optional(field.string) }

export const planProtectionCall = adminCall('protect-plan', request).reads().returns<Protection>()

/** Binds the namespace and changes the policies. Returns the plan, whose conversions are left to the caller. */
export const protectCall = adminCall('protect', request).logs('namespace', 'site').returns<Protection>()
