import type { SiteSpec } from '../../../../api/object/site-kind.ts'
import { withPods } from '../../../framework/admin-call/policy.ts'
import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { SiteReport } from './check/finding.ts'
import type { SiteSummary } from './summary.ts'

export interface SiteList {
  sites: SiteSummary[]
  /** False if this node has no quorum, so that the sites are as it last heard of them. */
  current: boolean
}

export interface SiteSetting {
  setting: string
  /** The site's name, or `*`. */
  site: string
  value?: string
  object: string
}

export interface SiteDetails extends SiteSummary, Required<Pick<SiteSpec, 'arpTargets' | 'values'>> {
  /** The same as `arpTargets`. Only the command of release 0.6.0 reads it. */
  witnesses: string[]
  labels: Record<string, string>
  settings: SiteSetting[]
  /** The bound namespaces. */
  namespaces: string[]
}

const optionalText = field.optional(field.string)

export const listSitesCall = adminCall('site-list').reads().delegable().returns<SiteList>()

export const showSiteCall = adminCall('site-show', { name: field.string })
  .reads()
  .delegable()
  .returns<SiteDetails & Pick<SiteList, 'current'>>()

export const renameSiteCall = adminCall('site-rename', { from: field.string, to: field.string })
  .logs('from', 'to')
  .returns<void>()

/** Returns what will happen to the voters. Without a name, no site is the home site afterwards, and nothing is returned. */
export const setHomeCall = adminCall('site-home', { name: optionalText })
  .logs('name')
  .returns<{ outlook: string } | undefined>()

export const markLostCall = adminCall('site-lost', { name: field.string }).logs('name').returns<void>()

export const checkSitesCall = adminCall('site-check', { name: optionalText, namespace: optionalText })
  .reads()
  .delegable()
  .perNamespace({ ...withPods, fields: ['name'] })
  .returns<SiteReport[]>()
