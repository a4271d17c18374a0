import { customObjectsLevel } from '../../../mesh/log/codec/feature-level.ts'
import { timeZoneCheck } from '../../control/controller/cronjob/time-zone-check.ts'
import { SettingsSchema } from '../../framework/settings.ts'
import { configMapSettings } from '../../framework/settings-checks.ts'
import { type Declaration, levelUse } from '../../framework/state/declaration.ts'

/** The API server parses and validates these values itself, so only unknown keys are reported here. */
function knownKeys(...keys: string[]): SettingsSchema {
  return new SettingsSchema({ keys: Object.fromEntries(keys.map((key) => [key, { parse: () => undefined }])) })
}

export const customResourcesUse = levelUse(customObjectsLevel, 'serving custom resources')

export const state = (): Declaration[] => [
  customResourcesUse,
  configMapSettings('admission-configuration', knownKeys('PodSecurity', 'ResourceQuota')),
  configMapSettings('audit-policy', knownKeys('policy.yaml')),
  timeZoneCheck(),
]
