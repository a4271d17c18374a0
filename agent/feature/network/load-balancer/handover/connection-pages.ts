/** A node's list of the TCP connections that it carries at an address, in pages that fit a frame. Pure. */
import { type Address, addressOf } from '../../../../network/address/address.ts'
import type { Election } from '../election/election.ts'

export interface Connection {
  client: Address
  clientPort: number
  port: number
}

export interface ConnectionPage {
  /** Of the sender's interface. */
  hardware: string
  /** Where to forward the packets of these connections. */
  nextHop: string
  address: string
  index: number
  /** The number of pages in the list. */
  count: number
  /** In Base64: the client's address, its port, and the address's port, for each connection. */
  connections: string
  /** The sender's machine is stopping, so the connections have ended. */
  isFinal?: boolean
}

interface DuePage extends Omit<ConnectionPage, 'hardware' | 'nextHop'> {
  /** Hardware addresses. Empty for all nodes. */
  to: string[]
}

const pageBytes = 720
/** 184,320 IPv4 or 73,728 IPv6 connections at one address. The clients of further ones are not reset. */
export const maxPages = 2048
/** Steps are 5 ms apart while pages wait, so a list takes at most 30 Mbit/s. */
const pagesPerStep = 16
/** A node that has handed over an address shows this often that it is alive. A holder's bids do that. */
const keepAliveMs = 500
/** A holder repeats one page this often, in case a frame was lost. An edge node cannot verify a full peer's bids, and relies on these. */
const repeatMs = 1000

/** Collects the connections of one address. */
export class PageWriter {
  readonly #pages: Buffer[] = []
  #usedBytes = pageBytes

  add({ client, clientPort, port }: Connection): void {
    if (this.#usedBytes === pageBytes) {
      if (this.#pages.length === maxPages) return
      this.#pages.push(Buffer.alloc(pageBytes))
      this.#usedBytes = 0
    }
    const page = this.#pages.at(-1)!
    page.set(client, this.#usedBytes)
    this.#usedBytes = page.writeUInt16BE(port, page.writeUInt16BE(clientPort, this.#usedBytes + client.length))
  }

  get pages(): string[] {
    const last = this.#pages.length - 1
    return this.#pages.map((page, index) => page.toString('base64', 0, index === last ? this.#usedBytes : pageBytes))
  }
}

export function* connectionsIn(pages: readonly (string | undefined)[], address: string): Generator<Connection> {
  const { length } = addressOf(address)
  for (const page of pages) {
    const bytes = Buffer.from(page ?? '', 'base64')
    for (let at = 0; at + length + 4 <= bytes.length; at += length + 4) {
      const [clientPort, port] = [bytes.readUInt16BE(at + length), bytes.readUInt16BE(at + length + 2)]
      yield { client: bytes.subarray(at, at + length), clientPort, port }
    }
  }
}

interface List {
  pages: string[]
  unsent: number[]
  /** The rivals that have the sent pages. */
  receivers: string
  repeated: number
  sentMs: number
}

/** Decides which pages of this node's lists to send. An address without connections causes no traffic. */
export class PageSender {
  readonly #lists = new Map<string, List>()
  #isFinal = false

  /** The addresses at which this node carries connections. */
  get addresses(): string[] {
    return [...this.#lists].flatMap(([address, { pages }]) => (pages.length > 0 ? address : []))
  }

  get hasUnsent(): boolean {
    return this.#lists.values().some(({ unsent }) => unsent.length > 0)
  }

  /** After `isFinal`, each list ends with a page that says so. */
  set(address: string, pages: string[], isFinal = false): void {
    const before = this.#lists.get(address)
    const isUnsent = (index: number) => pages[index] !== before?.pages[index] || before?.unsent.includes(index)
    const unsent = [...pages.keys()].filter((index) => isFinal || isUnsent(index))
    if (unsent.length === 0 && (isFinal || pages.length !== (before?.pages.length ?? 0))) unsent.push(0)
    this.#lists.set(address, { receivers: '', repeated: 0, sentMs: 0, ...before, pages, unsent })
    this.#isFinal ||= isFinal
  }

  due(election: Pick<Election, 'follows' | 'holds' | 'rivalsFor'>, nowMs: number): DuePage[] {
    const due: DuePage[] = []
    for (const [address, list] of this.#lists) {
      const { pages } = list
      if (!election.follows(address) || pages.length + list.unsent.length === 0) {
        this.#lists.delete(address)
        continue
      }
      // A holder's successor is among the bidders, if there are any. A later holder may be any node.
      const to = election.holds(address) ? election.rivalsFor(address).sort() : []
      const receivers = to.join()
      if (receivers !== list.receivers && pages.length > 0) list.unsent = [...pages.keys()]
      list.receivers = receivers
      if (list.unsent.length === 0 && nowMs - list.sentMs >= (election.holds(address) ? repeatMs : keepAliveMs))
        list.unsent.push(list.repeated++ % pages.length)
      while (list.unsent.length > 0 && due.length < pagesPerStep) {
        const index = list.unsent.shift()!
        const isFinal = this.#isFinal && list.unsent.length === 0
        due.push({
          to,
          address,
          index,
          count: pages.length,
          connections: pages[index] ?? '',
          ...(isFinal && { isFinal }),
        })
        list.sentMs = nowMs
      }
    }
    return due
  }
}
