import type { CommittedLog } from '../../log/committed-log.ts'
import { State } from '../state.ts'
import { StoreError } from '../store.ts'
import { recentIdOf } from '../view/batch.ts'
import type { ViewPosition } from '../view/rows.ts'
import type { View } from '../view/view.ts'
import { TransactionReader, valueIn } from './transaction-reader.ts'

/** Reads the state at the view's position, from the view and from the blocks that it refers to. */
export async function loadState(view: View, log: CommittedLog): Promise<{ state: State; position: ViewPosition }> {
  const position = await view.position()
  const entries = (await Array.fromAsync(view.entries())).flat()
  const references = (await Array.fromAsync(view.references())).flat()
  await new TransactionReader(view, log).readEach(references, ({ key, revision, created, expiresMs }, transaction) => {
    const value = transaction && valueIn(transaction, key)
    if (!value) throw mismatchedLog(`the log does not have the value of ${key}`)
    entries.push({ key, value, revision, created, expiresMs })
  })
  const state = new State()
  state.restore({ entries, recent: (await view.recent()).map(recentIdOf), ...position })
  return { state, position }
}

export function mismatchedLog(problem: string): StoreError {
  return new StoreError(
    'Poisoned',
    `${problem}: operations were lost or the view is another cluster's; put the right directory back, or restore a snapshot`,
  )
}
