import { defineWarning } from '../../../framework/warning.ts'
import type { ImportSummary } from './shared/summary.ts'

export const importUnfinished = defineWarning(
  {
    code: 'import-unfinished',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The import of another cluster has started and is not finished.',
    remedy: 'Run skein import status. Then repeat skein import apply, or give up with skein import abandon.',
  },
  ({ id, pendingCount, objectCount }: ImportSummary) => ({
    subject: id,
    text: `the import ${id} is not finished, with ${pendingCount} of ${objectCount} objects left`,
    remedy: 'run skein import status',
  }),
)
