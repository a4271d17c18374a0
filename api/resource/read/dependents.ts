import type { StoredDependent } from '../../client/client.ts'
import { resourcePrefix } from '../cache/key.ts'
import type { Registry } from '../registry.ts'

const definitionsPrefix = resourcePrefix({ group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' })

/** See `Client.dependentsOf`. Covers the kinds that are served, and those of every CRD, served or not. */
export async function storedDependents(registry: Registry, uid: string, namespace: string): Promise<StoredDependent[]> {
  await registry.refresh()
  const served = registry.resources.flatMap(({ storage, resource }) =>
    storage ? { group: storage.group, resource } : [],
  )
  const custom = [...registry.cache.of(definitionsPrefix).values()].map(({ name }) => {
    const dot = name.indexOf('.')
    return { group: name.slice(dot + 1), resource: name.slice(0, dot) }
  })
  const mark = Buffer.from(JSON.stringify(uid))
  const found: StoredDependent[] = []
  for (const [prefix, kind] of new Map([...served, ...custom].map((one) => [resourcePrefix(one), one]))) {
    for (const item of registry.cache.of(prefix).list(namespace)) {
      const owner =
        item.mentions(mark, 'metadata') && item.object.metadata.ownerReferences?.find((one) => one.uid === uid)
      if (owner)
        found.push({ ...kind, namespace: item.namespace, name: item.name, isBlocking: !!owner.blockOwnerDeletion })
    }
  }
  return found
}
