/** Compares an object with its manifest. Pure. */
import { canonicalQuantity } from '../../../../../api/schema/quantity.ts'
import { isMapping } from '../../../applications/manifests/index.ts'

/** The API or Skein changes these fields, so that they differ in every site. */
const ignored = new Map([
  ['Job', ['spec']],
  ['PersistentVolumeClaim', ['spec']],
  ['Secret', ['stringData']],
  ['StatefulSet', ['spec.volumeClaimTemplates', 'spec.persistentVolumeClaimRetentionPolicy']],
])

function isSameScalar(declared: unknown, live: unknown): boolean {
  // The API omits zero values, or replaces them with a default.
  if (declared === live || declared === null || declared === '' || (!declared && live === undefined)) return true
  const quantity = canonicalQuantity(String(declared))
  return quantity !== undefined && quantity === live
}

/** The path of the first declared field that has another value. Fields that the manifest does not set are not compared. */
export function firstDifference(declared: Record<string, unknown>, live: object): string | undefined {
  const skipped = [
    'apiVersion',
    'kind',
    'status',
    'metadata.namespace',
    ...(ignored.get(declared.kind as string) ?? []),
  ]
  function find(wanted: unknown, actual: unknown, path: string): string | undefined {
    if (skipped.includes(path)) return undefined
    if (typeof wanted !== 'object' || wanted === null) return isSameScalar(wanted, actual) ? undefined : path
    const items = Array.isArray(wanted) && matchItems(wanted, actual)
    for (const [key, item] of Object.entries(wanted)) {
      const found = items
        ? find(item, items[Number(key)], `${path}[${key}]`)
        : find(item, isMapping(actual) ? actual[key] : undefined, path ? `${path}.${key}` : key)
      if (found) return found
    }
    return undefined
  }
  // A manifest without replicas asks for a running workload too.
  const replicasOf = (object: object): unknown => (object as { spec?: { replicas?: unknown } }).spec?.replicas
  return replicasOf(live) === 0 && replicasOf(declared) === undefined ? 'spec.replicas' : find(declared, live, '')
}

const nameOf = (item: unknown): unknown => (isMapping(item) ? item.name : undefined)

/** The live item for each declared item. Items with distinct names may have moved, because server-side apply merges such lists. */
function matchItems(declared: unknown[], live: unknown): unknown[] {
  if (!Array.isArray(live)) return []
  const names = declared.map(nameOf)
  if (names.includes(undefined) || new Set(names).size < names.length) return live
  const byName = new Map(live.map((item) => [nameOf(item), item]))
  return names.map((name) => byName.get(name))
}
