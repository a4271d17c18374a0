import { lookup } from 'node:dns/promises'
import type { Family } from '../../../../network/address/address.ts'

export type LookUp = (name: string) => Promise<string[]>

const refreshMs = 30_000
const maxAddresses = 8
const maxLookups = 4

/** The name's addresses in the first of these families in which it has any, from the host's resolver. */
export async function systemLookUp(name: string, [first, ...others]: readonly Family[] = ['IPv4']): Promise<string[]> {
  try {
    return (await lookup(name, { family: first === 'IPv4' ? 4 : 6, all: true })).map(({ address }) => address)
  } catch (error) {
    if (others.length === 0) throw error
    return systemLookUp(name, others)
  }
}

/**
 * The addresses of the host names outside the cluster that routes lead to. The agent resolves them instead of HAProxy, so
 * that every address passes the egress filter. Plans never wait for DNS.
 */
export class ExternalNames {
  readonly addresses = new Map<string, string[]>()
  /** When each name is due. */
  readonly #dueMs = new Map<string, number>()
  readonly #running = new Set<string>()

  constructor(
    readonly changed: () => void,
    readonly lookUp: LookUp = systemLookUp,
  ) {}

  want(names: ReadonlySet<string>): void {
    for (const known of [this.#dueMs, this.addresses])
      for (const name of known.keys()) if (!names.has(name)) known.delete(name)
    for (const name of names) if (!this.#dueMs.has(name)) this.#dueMs.set(name, 0)
    this.refresh()
  }

  /** Starts the lookups that are due. */
  refresh(): void {
    for (const [name, dueMs] of [...this.#dueMs].sort((one, other) => one[1] - other[1])) {
      if (this.#running.size >= maxLookups || dueMs > performance.now()) return
      if (!this.#running.has(name)) void this.#resolve(name)
    }
  }

  async #resolve(name: string): Promise<void> {
    this.#running.add(name)
    const before = this.addresses.get(name)
    // A site that has lost its name server keeps the last addresses.
    const found = await this.lookUp(name).then(
      (all) => [...new Set(all)].sort().slice(0, maxAddresses),
      () => before ?? [],
    )
    this.#running.delete(name)
    if (this.#dueMs.has(name)) {
      this.#dueMs.set(name, performance.now() + refreshMs)
      this.addresses.set(name, found)
      if (!Bun.deepEquals(before, found)) this.changed()
    }
    this.refresh()
  }
}
