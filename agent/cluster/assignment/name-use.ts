import type { KubernetesObject } from '../../../api/object/object.ts'
import { boundSiteOf, siteOf } from '../../../api/object/site.ts'
import { objectKey, resourcePrefix } from '../../../api/resource/cache/key.ts'
import { namespaces, nodes } from '../../../api/schema/generated/resources.ts'
import type { NameUse } from '../../../mesh/identity/admission.ts'
import type { Membership } from '../../../mesh/identity/membership.ts'
import type { Entry, Store } from '../../../mesh/store/store.ts'

const objectOf = ({ value }: Entry): KubernetesObject => JSON.parse(new TextDecoder().decode(value))

/** What a node that joins under this name would take over. It reads the store, because joins are served before the API starts. */
export async function readNameUse(store: Store, membership: Membership, name: string): Promise<NameUse | undefined> {
  const node = await store.get(objectKey(nodes, '', name))
  const member = membership.nodeNamed(name) ?? membership.awaitedNamed(name)
  if (node === undefined && member === undefined) return undefined
  const site = siteOf(node && objectOf(node)) ?? member?.site
  const { entries } = await store.list(resourcePrefix(namespaces))
  return { site, isRestricted: site !== undefined && entries.some((entry) => boundSiteOf(objectOf(entry)) === site) }
}
