import { createHash } from 'node:crypto'

/** The form of alert ids and ledger digests. All releases must compute the same. */
export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}
