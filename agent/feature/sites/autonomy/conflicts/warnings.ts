import { defineWarning } from '../../../../framework/warning.ts'

export const changesHeld = defineWarning(
  {
    code: 'site-conflicts',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: "Changes that were made in a cut-off site could not be merged. The cluster's version is in force.",
    remedy: 'List them with "skein conflicts", and decide each with "skein resolve".',
  },
  (site: string, count: number) => ({
    subject: site,
    text: `${count} ${count === 1 ? 'change' : 'changes'} from site ${site} could not be merged`,
    remedy: 'see "skein conflicts"',
  }),
)
