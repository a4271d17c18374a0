/** The state of a site log: JSON values by key, changed only by compare-and-swap. */
import { StoreError } from '../store/store.ts'

export interface SiteRecord<Value = unknown> {
  key: string
  value: Value
  /** Rises with each change, within one generation of the log. A takeover without a witness raises it too. */
  version: number
}

export interface RecordChange {
  key: string
  /** The version that the writer saw, or 0 if the key must be absent. */
  version: number
  /** null deletes the key. Absent: the version is only checked. */
  value?: unknown
}

/** For the keys with the same first part, so that one kind of record cannot crowd out another. */
export const maxKindBytes = 2_000_000

const kindOf = (key: string): string => key.split('/', 1)[0]!
const sizeOf = (key: string, value: unknown): number =>
  value === undefined || value === null ? 0 : 64 + Buffer.byteLength(key + JSON.stringify(value))

export class Records {
  readonly #records = new Map<string, SiteRecord>()
  readonly #kindBytes = new Map<string, number>()

  constructor(records: readonly SiteRecord[] = []) {
    for (const { key, value, version } of records) this.#set(key, value, version)
  }

  get<Value>(key: string): SiteRecord<Value> | undefined {
    return this.#records.get(key) as SiteRecord<Value> | undefined
  }

  list<Value>(prefix = ''): SiteRecord<Value>[] {
    return [...this.#records.values()].filter(({ key }) => key.startsWith(prefix)) as SiteRecord<Value>[]
  }

  /** Makes all changes, or none and returns the reason. */
  apply(changes: readonly RecordChange[], version: number): StoreError | undefined {
    const growth = new Map<string, number>()
    for (const { key, value, version: seen } of changes) {
      const old = this.get(key)
      const actual = old?.version ?? 0
      if (actual !== seen) return new StoreError('PreconditionFailed', `${key} has changed`, { key, actual })
      if (value !== undefined)
        growth.set(kindOf(key), (growth.get(kindOf(key)) ?? 0) + sizeOf(key, value) - sizeOf(key, old?.value))
    }
    for (const [kind, bytes] of growth) {
      if (bytes > 0 && bytes + (this.#kindBytes.get(kind) ?? 0) > maxKindBytes)
        return new StoreError('TooLarge', `the site log holds at most ${maxKindBytes} bytes of ${kind}`)
    }
    for (const { key, value } of changes) if (value !== undefined) this.#set(key, value, version)
    return undefined
  }

  #set(key: string, value: unknown, version: number): void {
    const growth = sizeOf(key, value) - sizeOf(key, this.get(key)?.value)
    this.#kindBytes.set(kindOf(key), (this.#kindBytes.get(kindOf(key)) ?? 0) + growth)
    if (value === null) this.#records.delete(key)
    else this.#records.set(key, { key, value, version })
  }
}

/** An entry of the log. Its ID tells the proposer which outcome is its own. */
export interface Command {
  id: string
  changes: readonly RecordChange[]
}

export const encodeCommand = (command: Command): Uint8Array => Buffer.from(JSON.stringify(command))
export const decodeCommand = (data: Uint8Array): Command => JSON.parse(new TextDecoder().decode(data))
