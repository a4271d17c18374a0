import { defineWarning } from '../../../framework/warning.ts'

/** File names and the API's messages must not break the line. */
export const oneLine = (text: string): string => text.replace(/\p{Cc}+/gu, ' ')

export const autoApplyFailed = defineWarning(
  {
    code: 'auto-apply-failed',
    severity: 'warning',
    scope: 'node',
    summary: 'A file in /etc/skein/manifests could not be applied, or only in part.',
    remedy: 'Correct the stated problem. The node then applies the file automatically.',
  },
  (path: string, reason: string) => ({ subject: path, text: oneLine(`cannot apply ${path}: ${reason}`) }),
)

export const autoApplyHeld = defineWarning(
  {
    code: 'auto-apply-held',
    severity: 'warning',
    scope: 'node',
    summary: 'A file in /etc/skein/manifests is not applied, because it may be outdated or truncated.',
    remedy: 'Update or remove the file, or confirm this version with skein manifests apply.',
  },
  (path: string, reason: string) => ({
    subject: path,
    text: oneLine(`${path} is not applied, because ${reason}`),
    remedy: oneLine(`update or remove the file, or confirm this version with skein manifests apply ${path}`),
  }),
)
