import { defineWarning } from '../../../framework/warning.ts'

export const settingsInvalid = defineWarning(
  {
    code: 'oidc-settings-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The authentication configuration or a sign-in Secret of the dashboard is invalid, and is not applied.',
    remedy: 'Correct the object in kube-system. skein oidc status lists the problems.',
  },
  (problems: string[]) => ({ text: `OIDC settings are not applied: ${problems.join('; ')}` }),
)

export const providerUnreachable = defineWarning(
  {
    code: 'oidc-provider-unreachable',
    severity: 'warning',
    scope: 'node',
    causedBy: ['offline', 'clock'],
    summary:
      'The signing keys of an OIDC provider cannot be fetched. Only tokens that were signed with a known key work.',
    remedy: "Run skein oidc status. Check the provider, its certificate and the node's connection to it.",
  },
  (url: string, problem: string) => ({
    subject: url,
    text: `cannot fetch the keys of the OIDC provider ${url}: ${problem}`,
  }),
)
