/** Reads the cluster state for a bundle: through the agent if it responds, and otherwise from this node's files. */

import { Database } from 'bun:sqlite'
import { existsSync } from 'node:fs'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Decrypt } from '../../../../mesh/store/replicated/transaction-history.ts'
import type { Entry } from '../../../../mesh/store/store.ts'
import { askAdmin } from '../../../framework/admin-socket/client.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { type EntryPage, entriesCall, type StatePrefix } from './rpc.ts'

type KeyValue = Pick<Entry, 'key' | 'value'>

export class StateReader {
  readonly #directory: DataDirectory
  #usesAgent = true
  #copied: Promise<KeyValue[]> | undefined

  constructor(directory: DataDirectory) {
    this.#directory = directory
  }

  /** The JSON values below a prefix. If some may be missing, it yields those that it has found, and then throws. */
  async *objects<Value>(prefix: StatePrefix, decrypt: Decrypt = (_key, value) => value): AsyncGenerator<Value> {
    try {
      for await (const { key, value } of this.#entries(prefix))
        yield JSON.parse(new TextDecoder().decode(decrypt(key, value)))
    } catch (error) {
      // The parser's message would quote the value.
      throw error instanceof SyntaxError ? new Error('a stored object is damaged') : error
    }
  }

  async *#entries(prefix: StatePrefix): AsyncGenerator<KeyValue> {
    // The agent may be stopped or hanging, or its store may have failed.
    let page = this.#usesAgent ? await this.#page(prefix).catch(() => undefined) : undefined
    this.#usesAgent = page !== undefined
    if (page === undefined) return yield* this.#entriesOnDisk(prefix)
    while (page !== undefined) {
      for (const { key, base64 } of page.entries) yield { key, value: Buffer.from(base64, 'base64') }
      page = page.next === undefined ? undefined : await this.#page(prefix, page.next)
    }
  }

  #page(prefix: StatePrefix, from?: string): Promise<EntryPage> {
    const late = () => new Error('the agent did not respond within 15 s')
    return within(15_000, askAdmin(this.#directory.adminSocket, entriesCall, { prefix, from }), late)
  }

  async *#entriesOnDisk(prefix: StatePrefix): AsyncGenerator<KeyValue> {
    this.#copied ??= import('./state-copy.ts').then(({ readStateCopy }) => readStateCopy(this.#directory))
    try {
      yield* (await this.#copied).filter(({ key }) => key.startsWith(prefix))
    } catch (error) {
      if (!existsSync(this.#directory.view))
        throw new Error(
          'this node has no cluster state, as is normal for an edge node: run skein support-bundle on a full peer',
        )
      yield* entriesInView(this.#directory.view, prefix)
      throw error
    }
  }
}

/** The values that the view itself contains. In the compact format, most values are only in the log. */
function* entriesInView(file: string, prefix: string): Generator<KeyValue> {
  using database = new Database(file, { readonly: true })
  database.run('PRAGMA busy_timeout=5000')
  // One query for each row, because a long read transaction would block the agent's checkpoints.
  const next = database.query<KeyValue, [string]>(
    'SELECT key, CAST(value AS BLOB) AS value FROM entries WHERE key > ? ORDER BY key LIMIT 1',
  )
  for (let row = next.get(prefix); row?.key.startsWith(prefix); row = next.get(row.key)) yield row
}
