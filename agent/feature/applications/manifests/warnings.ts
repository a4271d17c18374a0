import { defineWarning } from '../../../framework/warning.ts'

export const autoApplyFailed = defineWarning(
  {
    code: 'auto-apply-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A file in /etc/skein/manifests could not be applied, or only in part.',
    remedy: 'Correct the stated problem. The node then applies the file automatically.',
  },
  (path: string, reason: string) => ({ subject: path, text: `cannot apply ${path}: ${reason}` }),
)

export const autoApplyHeld = defineWarning(
  {
    code: 'auto-apply-held',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A file in /etc/skein/manifests is not applied, because it may be outdated or truncated.',
    remedy: 'Update or remove the file, or confirm this version with skein manifests apply.',
  },
  (path: string, reason: string) => ({
    subject: path,
    text: `${path} is not applied, because ${reason}`,
    remedy: `update or remove the file, or confirm this version with skein manifests apply ${path}`,
  }),
)
