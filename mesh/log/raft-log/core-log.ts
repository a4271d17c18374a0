/**
 * Reads and deletes the Raft log of an earlier release, which consists of two Hypercores. The root has term, vote, base and the
 * number of the other core as its user data. That core has a header as block 0, and then one entry in each block.
 */
import { createHash } from 'node:crypto'
import type Hypercore from 'hypercore'
import type { KeyPair } from 'hypercore'
import { discoveryKey, keyPair as keyPairOf } from 'hypercore-crypto'
import type CoreStorage from 'hypercore-storage'
import { Damaged } from '../codec/damaged.ts'
import { getFloat64 } from '../codec/float64.ts'
import { closeCore, identityOf, openCore } from '../internals/hypercore.ts'
import { decodeLogHeader } from './header-block.ts'
import type { WholeLog } from './log-records.ts'
import { decodeLogState, type LogState } from './log-state.ts'
import { readEntries } from './read-entries.ts'

/** Returns undefined if this node has no such log. Throws Damaged. */
export async function readCoreLog(storage: CoreStorage, secret: Uint8Array): Promise<WholeLog | undefined> {
  const root = await readRoot(storage, secret)
  if (root === undefined) return undefined
  const { core: number, term, votedFor, base, committed } = root
  const log = await withCore(storage, keyPairFor(secret, number), async (core): Promise<WholeLog> => {
    const header = await core.get(0, { wait: false })
    if (header === null) throw new Damaged('the Raft log has no header')
    const { cluster, base: start } = decodeLogHeader(header)
    const lastIndex = start.index + core.length - 1
    const entries = await readEntries(base.index + 1, lastIndex, (index) =>
      core.get(index - start.index, { wait: false }),
    )
    const summary = { hardState: { term, votedFor }, base, lastIndex, committed: Math.min(committed, lastIndex) }
    return { cluster, summary, entries }
  })
  if (log === undefined) throw new Damaged('the entries of the Raft log are missing')
  return log
}

export async function hasCoreLog(storage: CoreStorage, secret: Uint8Array): Promise<boolean> {
  return (await readRoot(storage, secret)) !== undefined
}

/** Deletes whatever is left of the log. The root goes last, because it says which other cores there may be. */
export async function removeCoreLog(storage: CoreStorage, secret: Uint8Array): Promise<void> {
  const number = (await readRoot(storage, secret))?.core ?? 1
  // A crash while the log changed its core left the previous or the next one.
  for (const name of [number - 1, number, number + 1, 'root'] as const) {
    const keyPair = keyPairFor(secret, name)
    if (await hasCore(storage, keyPair)) await (await openCore(storage, keyPair)).purge()
  }
}

/** A root without a state is no log: its creation was interrupted before the first write. */
function readRoot(storage: CoreStorage, secret: Uint8Array): Promise<(LogState & { committed: number }) | undefined> {
  return withCore(storage, keyPairFor(secret, 'root'), async (root) => {
    const state = await root.getUserData('raft')
    if (state === null) return undefined
    const committed = await root.getUserData('committed')
    return { ...decodeLogState(state), committed: committed === null ? 0 : getFloat64(committed, 0) }
  })
}

/** Returns undefined if the core does not exist. Opening it would create it. */
async function withCore<T>(
  storage: CoreStorage,
  keyPair: KeyPair,
  read: (core: Hypercore) => Promise<T>,
): Promise<T | undefined> {
  if (!(await hasCore(storage, keyPair))) return undefined
  const core = await openCore(storage, keyPair)
  return read(core).finally(() => closeCore(core))
}

function hasCore(storage: CoreStorage, keyPair: KeyPair): Promise<boolean> {
  return storage.hasCore(discoveryKey(identityOf(keyPair).key))
}

function keyPairFor(secret: Uint8Array, name: number | 'root'): KeyPair {
  return keyPairOf(createHash('sha256').update('skein raft log').update(secret).update(`${name}`).digest())
}
