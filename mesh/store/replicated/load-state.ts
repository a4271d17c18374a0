import { UpgradeNeeded } from '../../log/codec/feature-level.ts'
import type { CommittedLog } from '../../log/committed-log.ts'
import { noteGarbage } from '../../thread/large-garbage.ts'
import { CompressedEntry } from '../compressed-entry.ts'
import { State } from '../state.ts'
import type { StateEntry } from '../state-entry.ts'
import { minCompressedBytes, plainLoadBytes, StoreError } from '../store.ts'
import { recentIdOf } from '../view/batch.ts'
import type { ViewPosition } from '../view/rows.ts'
import type { View } from '../view/view.ts'
import { TransactionReader, valueIn } from './transaction-reader.ts'

/** The view's content is wrong although its file is well formed. SQLite has no checksums. */
export class DamagedView extends StoreError {
  constructor(problem: string) {
    super('Poisoned', `the view of the cluster state is damaged: ${problem}`)
  }
}

/** Reads the state at the view's position, from the view and from the blocks that it refers to. */
export async function loadState(view: View, log: CommittedLog): Promise<{ state: State; position: ViewPosition }> {
  const position = await view.position()
  const entries: StateEntry[] = []
  let sizeBytes = 0
  const add = (entry: StateEntry): void => {
    sizeBytes += entry.value.length
    noteGarbage(entry.value.length)
    const isCompressed = sizeBytes > plainLoadBytes && entry.value.length >= minCompressedBytes
    entries.push((isCompressed && CompressedEntry.of(entry)) || entry)
  }
  for await (const page of view.entries()) page.forEach(add)
  const references = (await Array.fromAsync(view.references())).flat()
  await new TransactionReader(view, log).readEach(references, ({ key, revision, created, expiresMs }, transaction) => {
    const value = transaction && valueIn(transaction, key)
    if (!value) throw new DamagedView(`the log does not have the value of ${key}`)
    add({ key, value, revision, created, expiresMs })
  })
  const state = new State()
  state.restore({ entries, recent: (await view.recent()).map(recentIdOf), ...position })
  return { state, position }
}

/** Returns an error handler that closes the view, and throws DamagedView if the view was the cause. */
export function failLoading(view: View): (error: Error) => Promise<never> {
  return async (error) => {
    await view.close()
    // Failures of the log's files have a code. The others come from reading or decoding the view's rows.
    const isOtherFailure: boolean = 'code' in error || error instanceof UpgradeNeeded
    throw isOtherFailure ? error : new DamagedView(error.message)
  }
}

export function mismatchedLog(problem: string): StoreError {
  return new StoreError(
    'Poisoned',
    `${problem}: operations were lost or the view is another cluster's; put the right directory back, or restore a backup`,
  )
}
