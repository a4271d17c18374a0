// Every use of hypercore-storage's private members. `mesh/hypercore-store/core-keys.ts` also knows the layout of its keys.
import type CoreStorage from 'hypercore-storage'
import { core as keys } from 'hypercore-storage/lib/keys.js'
import type { Backend } from '../../hypercore-store/backend.ts'
import { blockPrefixOf } from '../../hypercore-store/core-keys.ts'

/** Our storage engine below the cores. It is usable once the storage is ready. */
export function backendOf(storage: CoreStorage): Backend {
  return storage.db.backend
}

/** The prefix of the keys of a core's blocks. */
export function blockPrefixAt(dataPointer: number): string {
  return blockPrefixOf(keys.block(dataPointer, 0).toString('latin1'))
}

/**
 * Removes the data of deleted cores, which an earlier release may have left behind. No core may be created meanwhile,
 * and no core may have named sessions.
 */
export async function removeOrphans(storage: CoreStorage): Promise<void> {
  const used: number[] = []
  for await (const { core } of storage.createCoreStream()) used.push(core.dataPointer)
  used.sort((a, b) => a - b)
  // The newest cores may be gone too.
  used.push(2 ** 32 - 1)
  const gaps = used.map((pointer, at) => ({ from: at === 0 ? 0 : used[at - 1]! + 1, to: pointer }))
  for (const { from, to } of gaps) {
    if (from < to) await removeWithin(storage, keys.data(from), keys.data(to))
  }
}

/** A range that is removed costs a write and some memory, even when there is nothing in it. */
async function removeWithin({ db }: CoreStorage, gte: Buffer, lt: Buffer): Promise<void> {
  for await (const _ of db.iterator({ gte, lt, limit: 1 })) {
    const write = db.write({ autoDestroy: true })
    write.tryDeleteRange(gte, lt)
    await write.flush()
  }
}
