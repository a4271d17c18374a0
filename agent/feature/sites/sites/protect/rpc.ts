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
  /** The Volumes to turn into mirrors. Each has a step. */
  mirrors: string[]
  /** What must still happen by itself before the namespace is protected. */
  awaited: string[]
  /** What stays unprotected, and why. */
  unprotected: string[]
  notes: string[]
  /** The site's check, as it will be when nothing remains or is awaited. */
  report: SiteReport
}

const request = {
  namespace: field.string,
  site: field.optional(field.string),
  keepsFolders: field.optional(field.boolean),
}

export const planProtectionCall = adminCall('protect-plan', request).reads().returns<Protection>()

/** Binds the namespace, changes the policies and starts the conversions. */
export const protectCall = adminCall('protect', request).logs('namespace', 'site').returns<Protection>()

export interface AllProtection {
  /** Absent with `off`. */
  site?: string
  steps: string[]
  /** The namespaces to protect, including those that are protected already. */
  namespaces: string[]
  unprotected: string[]
}

const allRequest = { site: field.optional(field.string), off: field.optional(field.boolean) }

export const planProtectAllCall = adminCall('protect-all-plan', allRequest).reads().returns<AllProtection>()

/** Decides whether new namespaces are protected, and leaves the existing ones to the caller. */
export const protectAllCall = adminCall('protect-all', allRequest).logs('site').returns<AllProtection>()
