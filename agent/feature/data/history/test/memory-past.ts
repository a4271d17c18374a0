import type { PastOperation, PastValue } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision, Store } from '../../../../../mesh/store/store.ts'
import type { KeyRange, OperationPosition } from '../../../../../mesh/store/view/rows.ts'

const isIn = (key: string, ranges: readonly KeyRange[]) => ranges.some(({ from, to }) => key >= from && key <= to)

/**
 * For simulations: the queries of `Past` that undo and restore use, over the durable transactions that a store commits from
 * now on. The real one reads from a disk in another thread, which virtual time cannot wait for.
 */
export class MemoryPast {
  readonly operations: PastOperation[] = []

  constructor(store: Store) {
    const commit = store.commit.bind(store)
    store.commit = async (transaction) => {
      const committed = await commit(transaction)
      const { revision, timeMs } = committed
      if (transaction.class === 'durable')
        this.operations.push({ ...transaction, revision, timeMs, address: this.operations.length })
      return committed
    }
  }

  decryptedBy = () => this
  read = async ({ address }: OperationPosition) => this.operations[address]
  at = async (revision: Revision) => this.operations.find((one) => one.revision === revision)
  first = async (revision: Revision) => this.operations.find((one) => one.revision >= revision)
  after = async (revision: Revision, limit: number) => this.#between(revision, Infinity).slice(0, limit)

  async before(before: Revision, limit: number, ranges?: readonly KeyRange[], after = 0): Promise<OperationPosition[]> {
    return this.#between(after, before - 1)
      .filter(({ changes }) => !ranges || changes.some(({ key }) => isIn(key, ranges)))
      .reverse()
      .slice(0, limit)
  }

  async changedKeys(ranges: readonly KeyRange[], after: Revision, until: Revision): Promise<string[]> {
    return this.#keysOf(this.#between(after, until)).filter((key) => isIn(key, ranges))
  }

  async prefixesBelow(prefix: string, parts: number): Promise<string[]> {
    const keys = this.#keysOf(this.operations).filter((key) => key.startsWith(prefix))
    return [...new Set(keys.map((key) => `${prefix}${key.slice(prefix.length).split('/', parts).join('/')}/`))]
  }

  async valuesAt(keys: readonly string[], revision: Revision): Promise<PastValue[]> {
    const changes = this.#between(0, revision).flatMap((operation) => operation.changes)
    return keys.map((key) => ({ value: changes.findLast((one) => one.key === key)?.value ?? null, isWhole: true }))
  }

  #between(after: Revision, until: Revision): PastOperation[] {
    return this.operations.filter(({ revision }) => revision > after && revision <= until)
  }

  #keysOf(operations: readonly PastOperation[]): string[] {
    return [...new Set(operations.flatMap(({ changes }) => changes.map(({ key }) => key)))].sort()
  }
}
