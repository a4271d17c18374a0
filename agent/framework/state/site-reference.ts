import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import type { ClusterView } from '../../../api/resource/definition.ts'
import { configmaps } from '../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../api/schema/generated/types/core-v1.ts'
import { maxLines, settingsNamespace } from '../settings.ts'
import type { Warning } from '../warning.ts'

/** A rename keeps any other fields of an entry. */
export interface SiteEntry {
  /** `*` stands for all sites without an entry. It is empty in a comment. */
  site: string
  /** Shown by `skein site show`, so it must not be secret. */
  text?: string
}

/** A field that names sites. `skein site rename` updates it, `skein site show` lists it, and an unknown site raises a warning. */
export interface SiteReference<T extends KubernetesObject = KubernetesObject> {
  kind: 'sites'
  /** Such as "maintenance window". */
  what: string
  resource: ResourceRef
  /** The objects that have the field. */
  find(view: ClusterView): readonly KubernetesObject[]
  read(object: T): SiteEntry[]
  /** The merge patch that stores the entries. A field with room for one entry takes the last. */
  patch(entries: SiteEntry[]): object
  /** For a feature with an older code than `site-unknown`: its warning, or `own` if the feature raises that itself. */
  warning?: ((site: string) => Warning) | 'own'
}

/** A key of a settings ConfigMap in which each line begins with a site. */
export function siteLines(
  name: string,
  key: string,
  what: string,
  warning?: SiteReference['warning'],
): SiteReference<ConfigMap> {
  return {
    kind: 'sites',
    what,
    warning,
    resource: configmaps,
    find: (view) => [view.get(configmaps, settingsNamespace, name)?.object ?? []].flat(),
    read: ({ data }) =>
      (data?.[key]?.split('\n') ?? []).map((line) => {
        const [start = '', site = ''] = /^\s*([^\s#]+)/.exec(line) ?? []
        return { site, text: line.slice(start.length) }
      }),
    patch(entries) {
      if (entries.length > maxLines) throw new Error(`${key} would have more than ${maxLines} lines`)
      return { data: { [key]: entries.map(({ site, text }) => site + text).join('\n') } }
    },
  }
}
