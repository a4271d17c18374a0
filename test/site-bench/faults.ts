import assert from 'node:assert/strict'
import { readRuntime } from '../lab/runtime-view.ts'
import type { Server } from '../lab/server.ts'
import { webDeployment } from '../lab/sites/shop.ts'
import { until } from '../lab/until.ts'
import { Random } from '../random/random.ts'
import { violations } from './ledger.ts'
import { type SceneContext, untilConnected, untilServing } from './scene.ts'
import { Writers } from './writers.ts'

/** Cuts the line and the power while clients write. The seed selects the faults; their exact moments vary between runs. */
export async function playFaults(context: SceneContext, count: number, seed: number): Promise<string> {
  const { shop, print } = context
  await shop.create(webDeployment('web', 4))
  await untilServing(shop, shop.office, 4)
  using writers = new Writers(shop)
  await writers.prepare()
  const faults = new Faults(context, new Random(seed))
  let summary = ''
  while (faults.count < count) {
    await writers.writeDuring(() => faults.playRound())
    await untilConnected(shop)
    const findings = await writers.findings()
    assert.deepEqual(violations(writers.writes, findings), [])
    const acknowledged = writers.writes.filter(({ outcome }) => outcome === 'acknowledged')
    const onBranch = acknowledged.filter(({ isOnBranch }) => isOnBranch).length
    assert(onBranch > 0, 'no write reached a branch')
    summary = `${faults.summary}, ${acknowledged.length} acknowledged writes (${onBranch} on a branch, ${findings.held.length} in Conflicts), none lost or doubled`
    print(summary)
  }
  await untilServing(shop, shop.office, 4)
  await shop.until('exactly four containers run', async () => {
    const views = await Promise.all(shop.cluster.servers.map(readRuntime))
    return views.flatMap(({ runningContainers }) => runningContainers).length === 4
  })
  return summary
}

class Faults {
  #lineCuts = 0
  #powerCuts = 0
  #inMerges = 0

  constructor(
    private readonly context: SceneContext,
    private readonly random: Random,
  ) {}

  get count(): number {
    return this.#lineCuts + this.#powerCuts
  }

  get summary(): string {
    return `${this.#lineCuts} line cuts and ${this.#powerCuts} power cuts (${this.#inMerges} in a merge)`
  }

  /** Faults before a branch, on it, and during its merge. Ends when all servers follow main again. */
  async playRound(): Promise<void> {
    const { random } = this
    const { shop, rest } = this.context
    await this.#cutLine()
    await this.#flap()
    await this.#writeOnBranch(shop.servers)
    const [first, second] = random.sample(shop.servers, 2) as [Server, Server]
    await this.#powerOff(first)
    await this.#writeOnBranch([second])
    // The second server has the only copy of its last writes. It may return only after the first has merged.
    const absence = random.pick(['none', 'short', 'long'])
    if (absence !== 'none') await this.#powerOff(second)
    const running = absence === 'long' ? [first] : shop.servers
    await this.#powerOnAll(running)
    await this.#writeOnBranch(running)
    await this.#flap()
    await shop.restoreLine()
    await this.#interruptMerge(running)
    await rest(random.integer(0, 5))
    await this.#powerOnAll(shop.cluster.servers)
    await untilConnected(shop)
  }

  async #interruptMerge(running: Server[]): Promise<void> {
    const { random } = this
    const { shop, print, rest } = this.context
    const merger = running[0]!
    const phase = async () => (await merger.status())?.autonomy?.branch?.phase ?? 'merged'
    await until('the merge begins', async () => ['merging', 'merged'].includes(await phase()), 400_000)
    await rest(random.next() * 0.6)
    const phaseAtFault = await phase()
    if (phaseAtFault === 'merging') this.#inMerges++
    print(`${merger.name}: ${phaseAtFault}`)
    if (random.chance(0.6)) return this.#powerOff(random.chance(0.7) ? merger : shop.office)
    await this.#cutLine()
    await rest(random.integer(5, 18))
    await shop.restoreLine()
  }

  async #writeOnBranch(servers: Server[]): Promise<void> {
    for (const server of servers) await this.context.shop.untilState(server, 'branch')
    await this.context.rest(2 + 3 * this.random.next())
  }

  /** The line is cut before and after. */
  async #flap(): Promise<void> {
    const { shop, rest } = this.context
    for (let left = this.random.integer(1, 3); left > 0; left--) {
      await rest(3 * this.random.next())
      await shop.restoreLine()
      await rest(3 * this.random.next())
      await this.#cutLine()
    }
  }

  async #cutLine(): Promise<void> {
    this.#lineCuts++
    this.context.print(`fault ${this.count}: the line is cut`)
    await this.context.shop.cutLine()
  }

  async #powerOff(server: Server): Promise<void> {
    this.#powerCuts++
    this.context.print(`fault ${this.count}: ${server.name} loses power`)
    await this.context.shop.powerOff(server)
  }

  async #powerOnAll(servers: Server[]): Promise<void> {
    await Promise.all(servers.filter(({ pid }) => pid === undefined).map((server) => this.context.shop.powerOn(server)))
  }
}
