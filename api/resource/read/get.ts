import { notFound } from '../../object/status.ts'
import type { Item } from '../cache/item.ts'
import type { ResourceDefinition } from '../definition.ts'
import type { Registry } from '../registry.ts'
import { parseRevision } from './list.ts'
import { type OnStaleRead, readNewest } from './newest.ts'

/** One object; linearizable without a resourceVersion, at least as new as it otherwise. Throws NotFound. */
export async function getObject(
  registry: Registry,
  definition: ResourceDefinition,
  namespace: string,
  name: string,
  resourceVersion?: string,
  behind?: OnStaleRead,
): Promise<Item> {
  const revision = parseRevision(resourceVersion)
  if (revision === undefined) await readNewest(registry, behind)
  else await registry.cache.waitFor(revision)
  const item = registry.peek(definition, namespace, name)
  if (!item) throw notFound(definition, name)
  return item
}
