import type { FeatureView } from '../../../operations/dashboard/browser/view-api.ts'
import { History, ObjectHistory } from './history.tsx'
import { words } from './texts.ts'

export const view: FeatureView = {
  page: { title: words.title, icon: 'M4 12a8 8 0 1 0 3-6L4 9M4 4v5h5M12 8v4l3 2', Component: History },
  objectTab: { title: words.title, Component: ObjectHistory, showsMissingObject: true },
}
