import { boundSiteOf } from '../../../../../api/object/site.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'

/** This node's copy of main. */
export type View = Pick<ReturnType<Registry['view']>, 'get' | 'list'>

export const isBound = (view: View, namespace: string, site: string): boolean =>
  boundSiteOf(view.get(namespaces, '', namespace)?.object) === site
