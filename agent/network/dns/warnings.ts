import { defineWarning } from '../../framework/warning.ts'

export const dnsSettingsInvalid = defineWarning(
  {
    code: 'dns-settings-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: "The ConfigMap with the site's DNS settings is invalid.",
    remedy: 'Correct the stated entry of the ConfigMap.',
  },
  (configMap: string, reason: string) => ({ text: `ConfigMap ${configMap}: ${reason}` }),
)
