import { parseKey } from '../../../../../api/resource/cache/key.ts'
import type { QueryContext } from '../model/query-context.ts'

/** The other namespaces that have an object of this kind and name. */
export async function otherNamespaces(context: QueryContext, key: string): Promise<string[]> {
  const { prefix, name } = parseKey(key) ?? {}
  if (!prefix) return []
  const found: string[] = []
  for (const other of [...context.registry.cache.of(prefix).list(undefined)]) {
    const { namespace, name: otherName } = parseKey(other.key)!
    if (otherName === name && other.key !== key && (await context.rights.mayRead(other.key, context.store.revision)))
      found.push(namespace)
  }
  return found
}
