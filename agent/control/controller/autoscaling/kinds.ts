import { parseApiVersion, resourcesServed } from '../../../../api/schema/resource.ts'
import type { Informers } from '../../controller-runtime/informers.ts'
import { customResource } from '../../object/resources.ts'
import type { ResourceRef } from '../../object/types.ts'

export interface KindReference {
  apiVersion?: string
  kind: string
}

/** The resource of a built-in or custom kind, regardless of version. Throws upstream's message for an unknown kind. */
export function resourceOf(informers: Informers, { apiVersion = '', kind }: KindReference): ResourceRef {
  if (apiVersion.split('/').length > 2) throw new Error(`unexpected GroupVersion string: ${apiVersion}`)
  const { group } = parseApiVersion(apiVersion)
  const isMeant = (ref: ResourceRef) => ref.group === group && ref.kind === kind
  const found =
    resourcesServed().find(isMeant) ??
    informers
      .crdOutlines()
      .flatMap((one) => customResource(one) ?? [])
      .find(isMeant)
  if (!found) throw new Error(`no matches for kind "${kind}" in group "${group}"`)
  const { version, resource, namespaced } = found
  return { group, version, resource, kind, namespaced }
}
