// hypercore, hypercore-storage and hypercore-crypto ship no types; these are the parts we use.
declare module 'hypercore' {
  import type { EventEmitter } from 'node:events'
  import type CoreStorage from 'hypercore-storage'
  import type { Atom, CorePointer } from 'hypercore-storage'
  import type { Duplex, Readable } from 'streamx'

  export interface KeyPair {
    publicKey: Buffer
    secretKey: Buffer
  }

  export interface Manifest {
    version?: number
    signers: { publicKey: Buffer }[]
  }

  export interface HypercoreOptions {
    key?: Buffer
    keyPair?: KeyPair
    manifest?: Manifest
    encryption?: { key: Buffer } | null
    createIfMissing?: boolean
    name?: string
    writable?: boolean
  }

  export interface SessionOptions {
    /** Kept in the atom until it is flushed. */
    atom?: Atom
    name?: string
    snapshot?: boolean
    writable?: boolean
  }

  export interface GetOptions {
    /** False: null at once when the block is not here. */
    wait?: boolean
    timeout?: number
  }

  /** What reaches the disk as one. */
  export interface CoreWrite {
    deleteTreeNode(index: number): void
    /** `end` is excluded. */
    deleteTreeNodeRange(start: number, end: number): void
    flush(): Promise<unknown>
  }

  /** Hypercore's private state, for `mesh/log/internals/hypercore.ts`. */
  export interface Core {
    /** The storage is closed with the core's last session. */
    autoClose: boolean
    close(): Promise<void>
    /** Writes what hypercore knows of contiguous blocks; it repairs that when it opens. */
    flushHints(): Promise<void>
    state: {
      storage: { readonly core: CorePointer; write(): CoreWrite }
      /** Every change of the core is made by one. */
      createWriteBatch(): CoreWrite
    }
    /** Which blocks are here. */
    bitfield: {
      /** -1 when there is none. */
      firstUnset(position: number): number
      firstSet(position: number): number
      get(position: number): boolean
      hasSet(start: number, length: number): boolean
    }
    replicator: {
      setPushOnly(pushOnly: boolean): void
      eagerUpgrade: boolean
    }
    /** Checks tree, blocks and bitfield against each other; null when a root of the tree is missing. */
    audit(options?: { dryRun?: boolean }): Promise<AuditReport | null>
  }

  export interface AuditReport {
    treeNodes: number
    blocks: number
    bits: number
    droppedTreeNodes: number
    droppedBlocks: number
    droppedBits: number
    corrupt: boolean
  }

  export default class Hypercore extends EventEmitter {
    constructor(storage: CoreStorage | string, options?: HypercoreOptions)
    constructor(storage: CoreStorage | string, key?: Buffer | null, options?: HypercoreOptions)
    static key(manifest: Manifest): Buffer
    readonly length: number
    readonly contiguousLength: number
    readonly byteLength: number
    readonly key: Buffer
    readonly discoveryKey: Buffer
    readonly fork: number
    readonly writable: boolean
    readonly opened: boolean
    readonly closed: boolean
    readonly core: Core
    /** Those that replicate it now. */
    readonly peers: readonly unknown[]
    ready(): Promise<void>
    /** One atomic, durable batch; gives the new length. */
    append(blocks: Uint8Array | Uint8Array[]): Promise<{ length: number; byteLength: number }>
    get(index: number, options?: GetOptions): Promise<Buffer | null>
    has(start: number, end?: number): Promise<boolean>
    update(options?: { wait?: boolean; force?: boolean }): Promise<boolean>
    /** Drops the blocks from `newLength` on, and raises the fork. */
    truncate(newLength: number, options?: { fork?: number }): Promise<void>
    /** Frees the blocks from `start` (included) to `end` (excluded; `start + 1` when absent). */
    clear(start: number, end?: number): Promise<{ blocks: number } | null>
    session(options?: SessionOptions): Hypercore
    snapshot(options?: SessionOptions): Hypercore
    treeHash(length?: number): Promise<Buffer>
    createReadStream(options?: { start?: number; end?: number; live?: boolean; snapshot?: boolean }): Readable
    replicate(isInitiatorOrStream: boolean | Duplex, options?: object): Duplex
    download(range?: { start?: number; end?: number; linear?: boolean; blocks?: number[] }): {
      done(): Promise<void>
      destroy(): void
    }
    setUserData(key: string, value: Uint8Array | string): Promise<void>
    getUserData(key: string): Promise<Buffer | null>
    /** Closes the core and deletes it with its data, in one write. */
    purge(): Promise<void>
    findingPeers(): () => void
    close(options?: { error?: Error }): Promise<void>
  }
}

declare module 'hypercore-storage' {
  /** Writes of several cores that reach the disk as one batch. */
  export interface Atom {
    flush(): Promise<void>
  }

  /** Where a core stands in the database. */
  export interface CorePointer {
    corePointer: number
    dataPointer: number
  }

  export interface Database {
    /** Usable once the storage is ready. */
    readonly backend: import('../hypercore-store/backend.ts').Backend
    iterator(range: { gte: Buffer; lt: Buffer; limit?: number }): AsyncIterable<{ key: Buffer; value: Buffer }>
    write(options: { autoDestroy: boolean }): {
      tryDeleteRange(start: Buffer, end: Buffer): void
      flush(): Promise<void>
    }
  }

  export interface CoreStorageOptions {
    /** Called when a torn tail was cut while the store was opened (see mesh/hypercore-store). */
    onTornTail?(report: { file: string; offset: number; droppedBytes: number; sequence: number }): void
    /** Called after each fsync of the store's log. */
    onSynced?: ((durationMs: number) => void) | undefined
    /** Called when a damaged block of a table is found. */
    onDamage?: ((damage: import('../hypercore-store/damage.ts').Damage) => void) | undefined
    /** For tests, see mesh/hypercore-store/sizes.ts. */
    sizes?: { segmentBytes: number; tableBytes: number; cacheBytes: number; freeableBytes: number }
  }

  export default class CoreStorage {
    constructor(directory: string, options?: CoreStorageOptions)
    ready(): Promise<void>
    createAtom(): Atom
    hasCore(discoveryKey: Buffer): Promise<boolean>
    /** Afterwards, no file contains a value that was deleted before. */
    compact(): Promise<void>
    createCoreStream(): AsyncIterable<{ discoveryKey: Buffer; core: CorePointer }>
    /** Everything lies in it. */
    readonly db: Database
    close(): Promise<void>
  }
}

declare module 'hypercore-storage/lib/keys.js' {
  /** Keys of the database. */
  export const store: { core(discoveryKey: Buffer): Buffer }
  export const core: {
    /** Where everything of a data pointer begins. */
    data(dataPointer: number): Buffer
    block(dataPointer: number, index: number): Buffer
  }
}

declare module 'hypercore-crypto' {
  export function keyPair(seed?: Uint8Array): { publicKey: Buffer; secretKey: Buffer }
  export function discoveryKey(publicKey: Buffer): Buffer
  export function sign(message: Buffer, secretKey: Buffer): Buffer
  export function verify(message: Buffer, signature: Buffer, publicKey: Buffer): boolean
}
