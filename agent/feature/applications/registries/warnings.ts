import { defineWarning } from '../../../framework/warning.ts'

export const registriesNotApplied = defineWarning(
  {
    code: 'registries-not-applied',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A registries.yaml is invalid, or a part of it has no effect.',
    remedy: 'Correct the file or the Secret skein-registries. No restart is needed.',
  },
  (subject: string, text: string) => ({ subject, text }),
)
