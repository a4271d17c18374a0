import { createHash } from 'node:crypto'
import type Hypercore from 'hypercore'
import type { KeyPair } from 'hypercore'
import { discoveryKey, keyPair as keyPairOf } from 'hypercore-crypto'
import type CoreStorage from 'hypercore-storage'
import type { Entry, HardState, Index } from '../../raft/entry.ts'
import type { SnapshotMetadata } from '../../raft/message.ts'
import { Damaged } from '../codec/damaged.ts'
import { getFloat64, putFloat64 } from '../codec/float64.ts'
import { closeCore, identityOf, openCore } from '../internals/hypercore.ts'
import { removeOrphans } from '../internals/hypercore-storage.ts'
import { encodeEntry } from './entry-codec.ts'
import { decodeLogHeader, encodeLogHeader } from './header-block.ts'
import { assertSameCluster, type LogFormat, type LogWrite, type RaftLogOptions, readEntries } from './log-format.ts'
import { decodeLogState, encodeLogState, type LogState } from './log-state.ts'

const stateKey = 'raft'
const committedKey = 'committed'
const defaultEntriesPerCore = 65_536

/**
 * The Raft log below feature level 8. Two cores: a small fixed one holds, as user data, term, vote, base and the number of the
 * present log core; that one has a header as block 0, and entry `start + b` as block b. What belongs together is one
 * atom over both.
 */
export class CoreLog implements LogFormat {
  readonly #options: RaftLogOptions
  readonly #root: Hypercore
  #log: Hypercore
  #state: LogState
  /** The index before the first entry that the present core has a block for. */
  #start: Index
  /** Blocks from 1 up to here are cleared. */
  #clearedTo: number
  #committed: Index

  private constructor(
    options: RaftLogOptions,
    root: Hypercore,
    log: Hypercore,
    state: LogState,
    start: Index,
    committed: Index,
  ) {
    this.#options = options
    this.#root = root
    this.#log = log
    this.#state = state
    this.#start = start
    this.#clearedTo = state.base.index - start
    this.#committed = committed
  }

  /** Opens the log of this directory, or begins one. Throws when it belongs to another cluster, is newer or damaged. */
  static async open(options: RaftLogOptions): Promise<CoreLog> {
    const root = await openNamed(options, 'root')
    const stored = await root.getUserData(stateKey)
    const state = stored === null ? newState(options) : decodeLogState(stored)
    const core = await openNamed(options, `${state.core}`)
    if (stored === null) {
      const log = new CoreLog(options, root, core, state, state.base.index, state.base.index)
      await log.#atomically(core, (into) => log.#begin(into, state, []))
      return log
    }
    const header = await core.get(0, { wait: false })
    if (header === null) throw new Damaged('the Raft log has no header')
    const { cluster, base } = decodeLogHeader(header)
    assertSameCluster(cluster, options.cluster)
    // A crash may have come between going over to this core and dropping the last one.
    await deleteCores(options, [`${state.core - 1}`])
    const committed = await root.getUserData(committedKey)
    const committedIndex = committed === null ? state.base.index : getFloat64(committed, 0)
    return new CoreLog(options, root, core, state, base.index, committedIndex)
  }

  /** Whether this directory has a log of this node, of whichever cluster. */
  static exists(storage: CoreStorage, secret: Uint8Array): Promise<boolean> {
    return hasNamed(storage, secret, 'root')
  }

  /** Deletes whatever is left of a closed log. The root goes last, because it says which other cores there may be. */
  static async remove(options: RaftLogOptions): Promise<void> {
    if (!(await CoreLog.exists(options.storage, options.secret))) return removeOrphans(options.storage)
    const root = await openNamed(options, 'root')
    const { core } = decodeLogState((await root.getUserData(stateKey))!)
    await closeCore(root)
    await deleteCores(options, [`${core}`, `${core + 1}`, 'root'])
  }

  get hardState(): HardState {
    const { term, votedFor } = this.#state
    return { term, votedFor }
  }

  get base(): SnapshotMetadata {
    return this.#state.base
  }

  get committed(): Index {
    return this.#committed
  }

  get lastIndex(): Index {
    return this.#start + this.#log.length - 1
  }

  entries(): Promise<Entry[]> {
    return this.#read(this.base.index + 1)
  }

  async close(): Promise<void> {
    await closeCore(this.#log)
    await closeCore(this.#root)
  }

  async write({ hardState, snapshot, truncateFrom, entries, committed = 0 }: LogWrite): Promise<void> {
    const blocks = entries.map(encodeEntry)
    const state = { ...this.#state, ...hardState }
    if (snapshot !== undefined) return this.#beginAnew({ ...state, base: snapshot }, blocks)
    const length = this.#blockOf(truncateFrom ?? this.lastIndex + 1)
    const knowsMore = entries.length > 0 && committed > this.#committed
    if (length === this.#log.length && hardState === undefined && !knowsMore) {
      if (blocks.length > 0) await this.#log.append(blocks)
      return
    }
    if (length === this.#log.length && blocks.length === 0) {
      await this.#root.setUserData(stateKey, encodeLogState(state))
    } else {
      await this.#atomically(this.#log, async ({ log, root }) => {
        if (hardState !== undefined) await root.setUserData(stateKey, encodeLogState(state))
        if (knowsMore) await root.setUserData(committedKey, float64Of(committed))
        if (length < log.length) await log.truncate(length)
        if (blocks.length > 0) await log.append(blocks)
      })
    }
    this.#state = state
    if (knowsMore) this.#committed = committed
  }

  async compact(base: SnapshotMetadata, furthest: SnapshotMetadata): Promise<void> {
    if (base.index - this.#start >= (this.#options.entriesPerCore ?? defaultEntriesPerCore)) {
      const kept = await this.#read(furthest.index + 1)
      return this.#beginAnew({ ...this.#state, base: furthest }, kept.map(encodeEntry))
    }
    const state = { ...this.#state, base }
    await this.#root.setUserData(stateKey, encodeLogState(state))
    this.#state = state
    // Not in the atom: blocks before the base are never read again, whether they are gone or not.
    await this.#log.clear(this.#clearedTo + 1, this.#blockOf(base.index) + 1)
    this.#clearedTo = this.#blockOf(base.index)
  }

  /** Goes over to a new core in one atom, then drops the old one. */
  async #beginAnew(state: LogState, blocks: Uint8Array[]): Promise<void> {
    const next = { ...state, core: state.core + 1 }
    const core = await openNamed(this.#options, `${next.core}`)
    await this.#atomically(core, (into) => this.#begin(into, next, blocks))
    const old = this.#log
    this.#log = core
    this.#state = next
    this.#start = next.base.index
    this.#clearedTo = 0
    await old.purge()
  }

  async #begin({ log, root }: Sessions, state: LogState, blocks: Uint8Array[]): Promise<void> {
    const header = encodeLogHeader({ cluster: this.#options.cluster, base: state.base })
    await root.setUserData(stateKey, encodeLogState(state))
    await log.append([header, ...blocks])
  }

  #read(from: Index): Promise<Entry[]> {
    return readEntries(from, this.lastIndex, (index) => this.#log.get(this.#blockOf(index), { wait: false }))
  }

  #blockOf(index: Index): number {
    return index - this.#start
  }

  /** What happens inside reaches the disk as one, or not at all. */
  async #atomically(core: Hypercore, act: (sessions: Sessions) => Promise<void>): Promise<void> {
    const atom = this.#options.storage.createAtom()
    const root = this.#root.session({ atom })
    const log = core.session({ atom })
    try {
      await root.ready()
      await log.ready()
      await act({ log, root })
      await atom.flush()
    } finally {
      await log.close()
      await root.close()
    }
  }
}

interface Sessions {
  log: Hypercore
  root: Hypercore
}

function float64Of(value: number): Uint8Array {
  const bytes = new Uint8Array(8)
  putFloat64(bytes, 0, value)
  return bytes
}

function newState({ base, hardState = { term: 0, votedFor: null } }: RaftLogOptions): LogState {
  return { core: 1, ...hardState, base }
}

function keyPairFor(secret: Uint8Array, name: string): KeyPair {
  return keyPairOf(createHash('sha256').update('skein raft log').update(secret).update(name).digest())
}

function hasNamed(storage: CoreStorage, secret: Uint8Array, name: string): Promise<boolean> {
  return storage.hasCore(discoveryKey(identityOf(keyPairFor(secret, name)).key))
}

function openNamed({ storage, secret }: RaftLogOptions, name: string): Promise<Hypercore> {
  return openCore(storage, keyPairFor(secret, name))
}

/** Deletes those of the named cores that exist, in order, and the data of all deleted cores. */
async function deleteCores(options: RaftLogOptions, names: string[]): Promise<void> {
  const { storage, secret } = options
  for (const name of names) {
    if (await hasNamed(storage, secret, name)) await (await openNamed(options, name)).purge()
  }
  await removeOrphans(storage)
}
