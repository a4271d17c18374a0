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

export const stackDrifted = defineWarning(
  {
    code: 'site-stack-drifted',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A site lacks an object that its SiteStack has installed.',
    remedy: "To restore the object, change the SiteStack's spec.revision.",
  },
  (stack: string, site: string) => ({
    subject: `${stack} ${site}`,
    object: stack,
    text: `the site ${site} lacks objects of the SiteStack ${stack}`,
    remedy: `see them with "skein rollouts ${stack}"; to restore them, change the SiteStack's spec.revision`,
  }),
)

export const stackStopping = defineWarning(
  {
    code: 'site-stack-stopping',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A SiteStack was deleted or no longer selects some sites, and is about to stop its application there.',
    remedy: 'If that is a mistake, apply the earlier SiteStack. Otherwise wait for the last wave.',
  },
  (stack: string) => ({
    object: stack,
    text: `the SiteStack ${stack} is stopping its application in several sites, wave by wave`,
    remedy: `see them with "skein rollouts ${stack}"; if that is a mistake, apply the earlier SiteStack`,
  }),
)
