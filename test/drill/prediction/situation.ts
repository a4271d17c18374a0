/** A situation is a row of docs/reference/failures.md. Its fault lasts until the row's outcome is seen. */
import type { Ledger } from '../applications/ledger.ts'
import type { Step, Turn } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

/** Longer than a failover takes to begin, so that a wrong one would show. */
export const beyondFenceMs = 35_000
/** Shorter than the default toleration, so that an ordinary eviction does not count as a failover. */
const patienceMs = 200_000

export class Pair<Server extends Machine> {
  /** Of the first protected application. */
  readonly primary: Server
  readonly standby: Server
  /** The protected applications that ran on `primary` when the round began. */
  readonly ledgers: Ledger[]

  constructor(readonly world: World) {
    const { protectedLedgers, servers } = world.bound!
    this.primary = world.named(protectedLedgers[0]!.held.primary) as Server
    this.standby = servers.find((server) => server !== this.primary) as Server
    this.ledgers = protectedLedgers.filter(({ held }) => held.primary === this.primary.name)
  }

  /** Waits until each application acknowledges a new write on one of these servers. */
  async expectServiceOn(...servers: Server[]): Promise<void> {
    const [{ world }, startMs, names] = [this, Date.now(), servers.map(({ name }) => name)]
    for (const { pvc, writes } of this.ledgers) {
      const find = () => writes.find(({ sentMs, node }) => sentMs > startMs && names.includes(node!))
      while (!find() && Date.now() - startMs < patienceMs) await world.sleep(500)
      const write = find()
      if (write)
        world.log(`${pvc} serves on ${write.node} after ${Math.round((write.acknowledgedMs - startMs) / 1000)} s`)
      else world.round.wrongOutcomes.push(`${pvc} did not serve on ${names.join(' or ')} within ${patienceMs / 1000} s`)
    }
  }

  /** The containers that ran when the round began still serve after this time. */
  async expectSameContainers(afterMs: number = beyondFenceMs): Promise<void> {
    await this.world.sleep(afterMs)
    await this.expectServiceOn(this.primary, this.standby)
    const { startMs, wrongOutcomes } = this.world.round
    for (const { pvc, writes } of this.ledgers)
      if (writes.at(-1)!.writer !== writes.findLast(({ acknowledgedMs }) => acknowledgedMs < startMs)!.writer)
        wrongOutcomes.push(`the container of ${pvc} was replaced`)
  }
}

export function situation<Server extends Machine = Machine>(
  needs: Step['needs'],
  play: (pair: Pair<Server>, turn: Turn) => Promise<unknown>,
): Step {
  return { needs, isSituation: true, runsAlone: true, run: (world, turn) => play(new Pair(world), turn) }
}
