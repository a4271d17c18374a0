import type { FeatureView } from '../../../operations/dashboard/browser/view-api.ts'
import { Conflicts } from './conflicts.tsx'

export const view: FeatureView = {
  page: { title: 'Conflicts', icon: 'M12 21v-8L6 7V3M12 13l6-6V3', Component: Conflicts },
}
