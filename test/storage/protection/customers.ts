import { join } from 'node:path'
import { LineProcess } from '../../lab/line-process.ts'
import type { LanTill } from '../../lab/sites/lan-till.ts'
import { type Outcome, outcomeOf, pauseMs, type Sale } from './outcome.ts'

type Query = (sql: string) => Promise<string[]>

const program = join(import.meta.dir, '../../lab/sites/sql-program.ts')
const writer = "current_setting('cluster_name') || ' ' || extract(epoch from pg_postmaster_start_time())"

/**
 * One client beside each server writes about four orders a second through that server's NodePort. It still reaches an isolated
 * server, so a second writer is noticed.
 */
export class Customers {
  /** In the order of their acknowledgements. */
  readonly sales: Sale[] = []
  readonly #knownLost = new Set<Sale>()
  readonly #clients: LineProcess[] = []
  readonly #queries: Query[] = []
  /** The till's own orders have lower numbers. */
  #nextOrder = 1_000_000
  #isOpen = true

  constructor(private readonly till: LanTill) {}

  start(): void {
    const { shop, port } = this.till
    for (const server of shop.servers) {
      const client = new LineProcess(server.host.command([process.execPath, program]))
      const url = `postgres://nobody@${shop.addressOf(server)}:${port}/postgres`
      const query: Query = async (sql) => (await client.call(sql, { url })).values
      this.#clients.push(client)
      this.#queries.push(query)
      void this.#keepBuying(query)
    }
  }

  get last(): Sale {
    return this.sales.at(-1)!
  }

  get isServed(): boolean {
    return Date.now() - this.last.acknowledgedMs <= pauseMs
  }

  untilServed(): Promise<void> {
    const count = this.sales.length + 10
    return this.till.shop.until('the database acknowledges orders', async () => this.sales.length >= count)
  }

  /** The acknowledged orders that the database lacks. Each is returned once. */
  async takeLost(): Promise<Sale[]> {
    const sales = [...this.sales]
    let stored = new Set<number>()
    await this.till.shop.until('the orders can be read', async () => {
      stored = new Set(
        (await Promise.any(this.#queries.map((query) => query('select number from orders')))).map(Number),
      )
      return true
    })
    const lost = sales.filter((sale) => !stored.has(sale.number) && !this.#knownLost.has(sale))
    for (const sale of lost) this.#knownLost.add(sale)
    return lost
  }

  async outcomeSince(first: Sale): Promise<Outcome> {
    const [sales, endMs] = [this.sales.slice(this.sales.indexOf(first)), Date.now()]
    return outcomeOf(sales, this.isServed ? await this.takeLost() : [], endMs)
  }

  async stop(): Promise<void> {
    this.#isOpen = false
    for (const client of this.#clients) await client.stop()
  }

  async #keepBuying(query: Query): Promise<void> {
    for (; this.#isOpen; await Bun.sleep(230)) {
      const [number, sentMs] = [this.#nextOrder++, Date.now()]
      // An order without an acknowledgement may or may not be stored.
      const [reply] = await query(`insert into orders values (${number}) returning ${writer}`).catch(() => [])
      if (reply === undefined) continue
      const [node, started] = reply.split(' ') as [string, string]
      this.sales.push({ number, sentMs, acknowledgedMs: Date.now(), node, startedMs: Number(started) * 1000 })
    }
  }
}
