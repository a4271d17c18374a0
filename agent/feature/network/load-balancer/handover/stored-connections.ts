import { readFile } from 'node:fs/promises'
import { writeAtomically } from '../../../../../mesh/file/atomic-file.ts'

/** The pages of each address. */
type Lists = Record<string, string[]>

/** The file is written at most once in this time for each 64 KiB of its size, to spare flash disks. */
const writeIntervalMs = 25_000
const bytesPerInterval = 64 << 10

/**
 * Keeps this node's list of connections on disk. If all servers lose power, no other node remembers the clients, and
 * those that only listen would wait for ever.
 */
export class StoredConnections {
  /** The lists from before this start whose clients have not been reset yet. */
  readonly pending = new Map<string, string[]>()
  #written = '{}'
  #unwritten: string | undefined
  #writableAtMs = 0

  constructor(private readonly path: string) {}

  async load(): Promise<void> {
    try {
      const text = await readFile(this.path, 'utf8')
      for (const [address, pages] of Object.entries(JSON.parse(text) as Lists))
        if (Array.isArray(pages)) this.pending.set(address, pages.map(String))
      this.#written = text
    } catch {
      // A missing or damaged file only means that clients are reset when they next send.
    }
  }

  set(lists: ReadonlyMap<string, string[]>): void {
    const text = JSON.stringify(Object.fromEntries(lists.entries().filter(([, pages]) => pages.length > 0)))
    this.#unwritten = text === this.#written ? undefined : text
  }

  /** Does not wait for the disk, which may hang or be full. A failed write is repeated after the next change. */
  writeIfDue(nowMs: number): void {
    const text = this.#unwritten
    if (text === undefined || nowMs < this.#writableAtMs || (text === '{}' && this.pending.size > 0)) return
    this.#unwritten = undefined
    this.#written = text
    this.#writableAtMs = Number.POSITIVE_INFINITY
    const done = (): void => {
      this.#writableAtMs = nowMs + writeIntervalMs * Math.ceil(text.length / bytesPerInterval)
    }
    writeAtomically(this.path, text, { sync: 'content' }).then(done, done)
  }
}
