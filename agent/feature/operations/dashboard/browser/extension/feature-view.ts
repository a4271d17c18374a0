import type { ComponentType } from 'preact'
import type { Access } from '../../model/protocol.ts'
import type { Subject } from '../cluster/subject.ts'

/**
 * What a feature adds to the dashboard. `agent/feature/GROUP/NAME/view/index.tsx` exports it as `view`, and `view/style.css` holds its
 * styles, if it has any. The bundler finds both files. They load with the dashboard, so wrap a large component in `lazyComponent`.
 */
export interface FeatureView {
  /** The page at `#/NAME`, with an entry in the navigation and the palette. */
  page?: Page
  /** A tab on every object's page, at `#/object/KIND/NAMESPACE/OBJECT/NAME`. */
  objectTab?: ObjectTab
}

export type Section = 'applications' | 'network' | 'storage' | 'cluster' | 'security'

export interface Page {
  title: string
  /** The `d` of an SVG path on a 24 by 24 grid. It is drawn as a line. */
  icon: string
  Component: ComponentType
  /** Its place in the navigation. Default: `cluster`. */
  section?: Section
  /** Hides the page from users without this permission. `namespace` is the chosen one, or empty for all. */
  needs?(namespace: string): Access
}

export interface ObjectTab {
  title: string
  Component: ComponentType<Subject>
  /** Limits the tab to some objects. */
  appliesTo?(subject: Subject): boolean
  /** Also shows the component on the page of an object that does not exist. It then gets only the name and namespace. */
  showsMissingObject?: boolean
}
