import type { LineProcess } from '../../lab/line-process.ts'
import { Ledger } from '../applications/ledger.ts'
import { controlPort, controlWorkload } from '../applications/manifests.ts'
import { type Machine, startRelay } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import type { ServerHistory } from './comparison.ts'

/**
 * The ledger without protection, on each server of the bound site, because each can become the primary.
 * Their client is on the site's network, so it does not reach a server whose cable is pulled.
 */
export class Controls {
  readonly #world: World
  readonly #ledgers = new Map<Machine, Ledger>()
  #client: LineProcess | undefined

  constructor(world: World) {
    this.#world = world
  }

  /** Sends a write of the protected applications to every control. */
  append(id: string): void {
    const sentMs = Date.now()
    for (const [machine, ledger] of this.#ledgers)
      if (machine.isOn) void this.#call(machine, id).then((reply) => ledger.record(reply, sentMs, Date.now()))
  }

  /** Reads every control, and returns the problems. It installs the controls of new servers and of a restored cluster. */
  async check(): Promise<string[]> {
    const { bound, admin, outside, round } = this.#world
    const problems: string[] = []
    for (const machine of bound?.servers ?? []) {
      const name = `control-${machine.name}`
      const [ledger, atMs] = [this.#ledgers.get(machine), Date.now()]
      const ids = new Set((await this.#call(machine, '')).split(/[\n\0]/))
      if (ledger && ids.has('end') && atMs - (ledger.writes.at(-1)?.acknowledgedMs ?? 0) < 15_000) {
        ledger.read = { ids, atMs }
        continue
      }
      problems.push(`${name} fails`)
      if (ledger && !round.isRestored) continue
      const file = outside.write(`${name}.json`, JSON.stringify(controlWorkload(name, machine)))
      if ((await admin.read(`kubectl apply --validate=false -f ${file}`)).ok)
        this.#ledgers.set(machine, ledger ?? new Ledger(name, '', 'kubectl'))
    }
    return problems
  }

  historiesSince(startMs: number): ServerHistory[] {
    return [...this.#ledgers].map(([{ name, faults, isGone }, { writes, read }]) => ({
      name,
      faults: faults.since(startMs),
      writes: writes.filter(({ acknowledgedMs }) => acknowledgedMs >= startMs),
      kept: read && !isGone ? read.ids : new Set(),
    }))
  }

  async stop(): Promise<void> {
    await this.#client?.stop()
  }

  async #call({ site, address }: Machine, id: string): Promise<string> {
    this.#client ??= startRelay(site.router)
    // The call fails only when the drill ends.
    const reply = await this.#client
      .call(`http://${address}:${controlPort}/cgi-bin/ledger?${id}`)
      .catch(() => undefined)
    return reply?.body ?? ''
  }
}
