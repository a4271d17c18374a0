/** Divides the site log's room equally among the site's bound namespaces. */
import { maxKindBytes } from '../../../../../mesh/site-log/records.ts'
import type { RecordChange } from '../../../../framework/state/site-logs.ts'
import { boundNamespaces, type Facts } from './facts.ts'

/** How much of its share a namespace may have used, so that finished Jobs never block a tick, nor Jobs a StatefulSet. */
const fractions = { history: 0.25, job: 0.5, ordinal: 0.9 }

/** Every plan adds up the same records again. */
const sizes = new WeakMap<RecordChange, number>()

function sizeOf(record: RecordChange): number {
  if (!sizes.has(record)) sizes.set(record, 64 + Buffer.byteLength(JSON.stringify(record)))
  return sizes.get(record)!
}

export function roomBytes(facts: Facts, purpose: keyof typeof fractions): number {
  return Math.floor((maxKindBytes * fractions[purpose]) / Math.max(2, boundNamespaces(facts).length))
}

/** Whether the namespace's records stay within its room after these changes. */
export function fits(
  facts: Facts,
  namespace: string,
  purpose: keyof typeof fractions,
  changes: readonly RecordChange[] = [],
): boolean {
  const stored = ['pods', 'jobs', 'ticks'].flatMap((kind) => facts.records.list(`${kind}/${namespace}/`))
  const written = changes.filter(({ value }) => value !== undefined)
  const after = new Map([...stored, ...written].map((record) => [record.key, sizeOf(record)]))
  return after.values().reduce((sum, bytes) => sum + bytes, 0) <= roomBytes(facts, purpose)
}
