import { type FeatureView, hasAny, kindAt } from '../../../operations/dashboard/browser/view-api.ts'
import { conflictApiVersion } from '../shared/conflict-kind.ts'
import { Conflicts } from './conflicts.tsx'

export const view: FeatureView = {
  page: {
    title: 'Conflicts',
    icon: 'M12 21v-8L6 7V3M12 13l6-6V3',
    optional: {
      purpose: 'Resolve changes that a site made while it was cut off.',
      isInUse: () => hasAny(kindAt(conflictApiVersion, 'conflicts', 'Conflict')),
    },
    Component: Conflicts,
  },
}
