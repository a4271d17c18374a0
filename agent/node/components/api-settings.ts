import { timeZoneCheck } from '../../control/controller/cronjob/time-zone-check.ts'
import { SettingsSchema } from '../../framework/settings.ts'
import type { Declaration } from '../../framework/state/declaration.ts'
import { configMapSettings } from '../../framework/state/objects.ts'

/** The API server parses and validates these values itself, so only unknown keys are reported here. */
function knownKeys(...keys: string[]): SettingsSchema {
  return new SettingsSchema({ keys: Object.fromEntries(keys.map((key) => [key, { parse: () => undefined }])) })
}

export const state = (): Declaration[] => [
  configMapSettings('admission-configuration', knownKeys('PodSecurity', 'ResourceQuota'), {
    about: 'Configures admission plugins. See [namespace restrictions](security.md#restrict-a-namespace).',
    keys: {
      PodSecurity: 'The configuration of Pod Security Admission as YAML: `defaults` and `exemptions`.',
      ResourceQuota: 'The configuration of the ResourceQuota plugin as YAML: `limitedResources`.',
    },
  }),
  configMapSettings('audit-policy', knownKeys('policy.yaml'), {
    about: 'Selects the API requests that the [audit log](../tasks/undo.md#audit-log) records.',
    keys: { 'policy.yaml': 'A Kubernetes audit policy (`audit.k8s.io/v1`).' },
  }),
  timeZoneCheck(),
]
