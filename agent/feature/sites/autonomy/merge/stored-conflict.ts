/** How a Conflict is stored. Each of its three versions may be as large as a value can be. */
import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Change, Store } from '../../../../../mesh/store/store.ts'
import { conflictPrefix, type StoredConflict } from '../shared/conflict.ts'

const maxInlineBytes = 128 * 1024

export function partKeys(name: string): string[] {
  return ['base', 'site', 'main'].map((part) => `branch/conflict-parts/${name}/${part}`)
}

/** All keys that a Conflict may have. */
export function conflictKeys(name: string): string[] {
  return [conflictPrefix + name, ...partKeys(name)]
}

const encode = (value: object): Uint8Array => Buffer.from(JSON.stringify(value))
const decode = (value: Uint8Array): unknown => parseExactJson(new TextDecoder().decode(value))

/** The parts must be written before the head. */
export function encodeConflict(conflict: StoredConflict): { head: Change; parts: Change[] } {
  const { name, base, site, main } = conflict
  const key = conflictPrefix + name
  const whole = encode(conflict)
  if (whole.length <= maxInlineBytes) return { head: { key, value: whole }, parts: [] }
  const parts = [base, site.object, main.object].flatMap((object, at) =>
    object ? [{ key: partKeys(name)[at]!, value: encode(object) }] : [],
  )
  return { head: { key, value: encode({ ...withVersions(conflict, []), hasParts: true }) }, parts }
}

/** The Conflict with its versions, or undefined if there is none of this name. */
export async function readConflict(store: Pick<Store, 'get'>, name: string): Promise<StoredConflict | undefined> {
  const [head, ...parts] = await Promise.all(conflictKeys(name).map((key) => store.get(key)))
  const conflict = head && (decode(head.value) as StoredConflict)
  if (!conflict?.hasParts) return conflict
  return withVersions(
    conflict,
    parts.map((part) => part && (decode(part.value) as KubernetesObject)),
  )
}

function withVersions(conflict: StoredConflict, [base, site, main]: (KubernetesObject | undefined)[]): StoredConflict {
  return { ...conflict, base, site: { ...conflict.site, object: site }, main: { ...conflict.main, object: main } }
}
