import { siteNamePattern } from '../../../../api/object/site.ts'
import { parseQuantity, quantityValue } from '../../../../api/schema/quantity.ts'
import { parseWindow } from '../../../framework/bulk/windows.ts'
import { lines, type Reject, SettingsSchema } from '../../../framework/settings.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { configMapSettings } from '../../../framework/state/objects.ts'
import { siteLines } from '../../../framework/state/site-reference.ts'
import { rulesOf, settingsName } from './shared/rules.ts'
import { unknownSiteWarning } from './warnings.ts'

/** In bytes per second. Slower transfers would run into the timeouts of servers. */
export const minRate = 20_000

interface SiteRate {
  site: string
  rate: number
}

function parseRate(line: string, reject: Reject): SiteRate | undefined {
  const [site = '', text, extra] = line.split(/\s+/)
  if (text === undefined || (site !== '*' && !siteNamePattern.test(site)))
    return reject('expected a site or * and a rate, such as "shop-1 500k"')
  const rate = text === 'none' ? Number.POSITIVE_INFINITY : parseQuantity(text) ? quantityValue(text) : 0
  return rate >= minRate && extra === undefined
    ? { site, rate }
    : reject('expected none, or at least 20k bytes per second, such as 500k or 2M (1 Mbit/s is 125k)')
}

export const bandwidthSchema = new SettingsSchema({
  keys: {
    download: lines(parseRate),
    upload: lines(parseRate),
    hours: lines((line, reject) => parseWindow(line.replace(/\salways$/, ' daily 00:00-24:00 UTC'), reject)),
  },
  checkCombination(data, reject) {
    for (const rules of rulesOf(data)) {
      for (const key of ['download', 'upload'] as const)
        if (rules[key].length > 1) reject(key, `${key} has several rates for ${rules.site}: keep one`)
    }
  },
})

export type BandwidthSettings = ReturnType<typeof bandwidthSchema.inspect>['values']

/** In bytes per second, or infinite. */
export function rateOf(rates: readonly SiteRate[] | undefined, site: string | undefined): number {
  const rule = rates?.find((one) => one.site === site) ?? rates?.find((one) => one.site === '*')
  return rule?.rate ?? Number.POSITIVE_INFINITY
}

export const state = (): Declaration[] => [
  siteLines(settingsName, 'download', 'download limit', unknownSiteWarning),
  siteLines(settingsName, 'upload', 'upload limit', unknownSiteWarning),
  siteLines(settingsName, 'hours', 'transfer window', unknownSiteWarning),
  configMapSettings(settingsName, bandwidthSchema, {
    edge: 'all',
    about:
      'The [limits of bulk transfers](../tasks/metered-connections.md#limit-bulk-transfers). `skein bandwidth` writes this object.',
    keys: {
      download: 'On each line a site or `*`, and its limit in bytes per second, from `20k`, or `none`.',
      upload: 'The same for the traffic out of a site.',
      hours: 'On each line a site or `*`, and either `always` or hours such as `daily 22:00-06:00 Europe/Berlin`.',
    },
  }),
]
