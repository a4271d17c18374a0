import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { decodeSecretData } from '../../../framework/settings.ts'
import { type ZoneSettings, zoneSchema } from './plan/settings.ts'

export interface StoredZone extends ZoneSettings {
  secret: Secret
}

/** Leaves out invalid Secrets, which an earlier release may have stored. */
export function storedZones(secrets: readonly Secret[]): StoredZone[] {
  return secrets.flatMap((secret) => {
    const { values, problems } = zoneSchema.inspect(decodeSecretData(secret.data))
    return problems.length === 0 ? { ...(values as ZoneSettings), secret } : []
  })
}

/** One entry for each zone. A site's own settings replace those for all sites. */
export function zonesOfSite(zones: readonly StoredZone[], site: string | undefined): StoredZone[] {
  const applying = site === undefined ? [] : ['*', site].flatMap((name) => zones.filter((one) => one.site === name))
  return [...new Map(applying.map((one) => [one.zone, one])).values()]
}
