import { defineWarning } from '../../../framework/warning.ts'

export const rolloutFailed = defineWarning(
  {
    code: 'site-rollout-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The rollout of a SiteDeployment or SiteStack has stopped at a failure. Later sites keep their version.',
    remedy: 'See the cause with "skein rollouts". Then correct the object, or revert it with "skein undo".',
  },
  (kind: string, key: string) => ({
    object: key,
    text: `the rollout of ${kind} ${key} has stopped at a failure`,
    remedy: 'see the cause with "skein rollouts"',
  }),
)
