/** The connections that this node carries: those of the last reading of the conntrack table, and those opened since. Pure. */
import { type Connection, maxPages, PageWriter } from './connection-pages.ts'
import type { SeenSyns } from './syn-watch.ts'

/** A connection can be missing from a reading for this long after its SYN, because its handshake is in progress. */
const handshakeMs = 5000
/** For each address. Beyond it, new connections wait for the next reading. */
const maxRecent = 4096

interface Lists {
  read: string[]
  recent: (Connection & { atMs: number })[]
}

export class OwnConnections {
  /** SYNs have been missed, so the table should be read soon. */
  isIncomplete = true
  readonly #lists = new Map<string, Lists>()

  /** Whether the next reading may remove connections that never opened or have ended. */
  get hasRecent(): boolean {
    return this.#lists.values().some(({ recent }) => recent.length > 0)
  }

  /** Returns the addresses whose pages have changed. */
  add({ opened, isIncomplete }: SeenSyns, nowMs: number): Set<string> {
    this.isIncomplete ||= isIncomplete
    for (const [address, connection] of opened) {
      const { recent } = this.#lists.getOrInsert(address, { read: [], recent: [] })
      if (recent.length < maxRecent) recent.push({ ...connection, atMs: nowMs })
      else this.isIncomplete = true
    }
    return new Set(opened.map(([address]) => address))
  }

  /** Takes the pages of all addresses from a reading that began at `startMs`. */
  replace(read: ReadonlyMap<string, string[]>, startMs: number): void {
    for (const address of this.#lists.keys()) if (!read.has(address)) this.#lists.delete(address)
    for (const [address, pages] of read) {
      const recent = this.#lists.get(address)?.recent.filter(({ atMs }) => atMs > startMs - handshakeMs) ?? []
      this.#lists.set(address, { read: pages, recent: recent.slice(-maxRecent / 2) })
    }
  }

  pagesOf(address: string): string[] {
    const { read = [], recent = [] } = this.#lists.get(address) ?? {}
    const writer = new PageWriter()
    for (const connection of recent) writer.add(connection)
    return [...read, ...writer.pages].slice(0, maxPages)
  }
}
