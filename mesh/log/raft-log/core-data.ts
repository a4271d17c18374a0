import type CoreStorage from 'hypercore-storage'
import { core as keys } from 'hypercore-storage/lib/keys.js'

/**
 * Removes what lies on the disk of cores that are gone. hypercore-storage 3.3's `deleteCore` drops a core's name and the data of its
 * named sessions, not its own data: a crash before this, or a release that did not do it, leaves blocks and tree for ever. No core
 * may be made meanwhile, and none has named sessions.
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
