import { Records } from '../../../mesh/site-log/records.ts'
import { type OwnSiteLog, type SiteLogClient, type SiteLogs, StoreError } from '../state/site-logs.ts'

/** One site's log without replication, for tests of its users. `mesh/site-log/test/toy-site.ts` has real ones. */
export class MemorySiteLogs implements SiteLogs {
  readonly records = new Records()
  hasQuorum = true
  generation = 1
  readonly #listeners = new Set<() => void>()
  #version = 0

  constructor(
    readonly site: string,
    readonly leader: string,
  ) {}

  of(site: string): SiteLogClient | undefined {
    if (site !== this.site) return undefined
    return {
      generation: this.generation,
      list: (prefix) => this.#barrier().then(() => this.records.list(prefix)),
      commit: async (changes) => {
        await this.#barrier()
        const refusal = this.records.apply(JSON.parse(JSON.stringify(changes)), ++this.#version)
        if (refusal) throw refusal
        for (const listener of this.#listeners) listener()
        return this.#version
      },
    }
  }

  generationOf(site: string) {
    return site === this.site ? this.generation : 0
  }

  get own(): OwnSiteLog {
    const { site, generation, leader, records } = this
    const status = {
      site,
      generation,
      fork: 0,
      hasLog: true,
      leader: this.hasQuorum ? leader : undefined,
      voters: [leader],
    }
    return { status, records, barrier: () => this.#barrier() }
  }

  onChange(listener: () => void) {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  async #barrier() {
    if (!this.hasQuorum) throw new StoreError('NoQuorum', 'the site log has no quorum')
  }
}
