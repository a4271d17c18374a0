import { Mapping, type Tree } from './tree.ts'

const commands = new Set(['command', 'entrypoint', 'test'])
const mounts = new Set(['volumes', 'secrets', 'configs'])

/** Merges an override into a base, both in long syntax, by the rules of the Compose specification. Changes neither. */
export function merge(base: Mapping, override: Mapping): Mapping {
  const result = new Mapping(base)
  for (const key of override.replaced) {
    result.delete(key)
    result.replaced.add(key)
  }
  for (const [key, value] of override) result.set(key, mergeValue(key, result.get(key), value))
  return result
}

function mergeValue(key: string, base: Tree | undefined, override: Tree): Tree {
  if (base instanceof Mapping && override === null) return base
  if (base instanceof Mapping && override instanceof Mapping) return merge(base, override)
  if (!Array.isArray(base) || commands.has(key)) return override
  if (!Array.isArray(override)) return override ?? base
  const identity = (item: Tree) => (mounts.has(key) && item instanceof Mapping ? item.get('target') : item)
  return [...new Map([...base, ...override].map((item) => [identity(item), item])).values()]
}
