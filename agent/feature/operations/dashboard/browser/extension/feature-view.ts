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
  /** Parts of the Servers page. */
  servers?: ServersParts
  /** A card on each site's page. */
  SiteCard?: ComponentType<SiteScope>
}

export interface ServersParts {
  /** In the heading. */
  Action?: ComponentType
  /** In the row of each server, except the server of this dashboard. */
  RowAction?: ComponentType<{ name: string }>
  /** Beside the state of a server that may never return. */
  RepairAction?: ComponentType<{ name: string; isEdge: boolean }>
  Above?: ComponentType
  Below?: ComponentType
}

export interface SiteScope {
  site: string
  /** The names of its nodes. */
  nodes: string[]
}

export type Section = 'applications' | 'network' | 'storage' | 'cluster' | 'security'

export interface Page {
  title: string
  /** The `d` of an SVG path on a 24 by 24 grid. It is drawn as a line. */
  icon: string
  Component: ComponentType
  /** Its place in the navigation. Default: `cluster`. */
  section?: Section | 'top'
  /** Keeps the page out of the navigation while its feature is not in use. The page "More features" always lists it. */
  optional?: {
    /** What the feature is for, in one sentence. */
    purpose: string
    /** Must not contact other nodes: see `hasAny`. Without it, the page is never in the navigation. */
    isInUse?(namespace: string): Promise<boolean>
  }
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
