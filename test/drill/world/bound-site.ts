import { pvcText } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { witnessPollMs, witnessSteadyMs } from '../../../mesh/clock/mesh-timing.ts'
import { guardDirectoryOf } from '../../lab/faults/server.ts'
import type { Ledger } from '../applications/ledger.ts'
import { FaultLog, type Period } from '../control/faults.ts'
import type { Binding } from '../plan.ts'
import type { Machine } from './machine.ts'
import type { Site } from './site.ts'
import type { World } from './world.ts'

/** The site to which the applications are bound. Its witness, if it has one, runs on the router. */
export class BoundSite {
  /** When a situation last made a server yield. */
  yieldedMs = 0
  readonly #world: World
  readonly #witnessFaults = new FaultLog()
  #witness: Bun.Subprocess | undefined

  constructor(
    world: World,
    readonly site: Site,
    readonly binding: Binding,
  ) {
    this.#world = world
  }

  get servers(): Machine[] {
    return this.#world.peers.filter(({ site }) => site === this.site)
  }

  get ledgers(): Ledger[] {
    return this.#world.ledgers.filter(({ owner }) => owner !== 'compose')
  }

  get protectedLedgers(): Ledger[] {
    return this.#world.ledgers.filter(({ isProtected }) => isProtected)
  }

  async isMirrored(): Promise<boolean> {
    const mirrored = (await this.#world.admin.volumes())?.filter(({ copies }) => copies[0]?.role === 'mirror')
    return this.protectedLedgers.every(({ pvc }) => mirrored?.some((volume) => pvcText(volume) === pvc))
  }

  startWitness(): void {
    const { executable, outside } = this.#world
    const command = this.site.router.command([executable, 'witness', 'start', '--directory', outside.path('witness')])
    this.#witness = Bun.spawn(command, { env: process.env, stdout: 'ignore', stderr: 'ignore' })
  }

  async stopWitness(): Promise<void> {
    this.#witness?.kill('SIGKILL')
    await this.#witness?.exited
  }

  /** Stops the witness, or cuts the line to the cluster's voters, while `during` runs. */
  async withoutArbiter(during: () => Promise<void>): Promise<void> {
    if (this.binding.arbiter !== 'witness') return this.#world.cutOff(this.site, during)
    this.#world.log('the witness is down')
    await this.stopWitness()
    await this.#witnessFaults.during('failure', async () => {
      await during()
      this.startWitness()
      this.#world.log('the witness is back')
      // Until then, the site has only the guarantees of the default third vote.
      const endMs = Date.now() + witnessSteadyMs + 2 * witnessPollMs
      while (Date.now() < endMs && (await this.#hasStandIn())) await this.#world.sleep(3000)
    })
  }

  async #hasStandIn(): Promise<boolean> {
    const statuses = await Promise.all(this.servers.map((machine) => machine.status()))
    return statuses.some((status) => status?.siteLog?.arbiter?.startsWith('cluster'))
  }

  async arbiterFaultsSince(startMs: number): Promise<Period[]> {
    if (this.binding.arbiter !== 'cluster') return this.#witnessFaults.since(startMs)
    if (await this.lacksThirdVote()) return [{ startMs, endMs: Date.now() }]
    const { sites, machines } = this.#world
    return [
      ...sites.flatMap(({ lineFaults }) => lineFaults.since(startMs)),
      ...machines.flatMap(({ site, faults }) => (site === this.site ? [] : faults.since(startMs))),
    ]
  }

  /** The servers whose lease still depends on ARP. */
  async missingHeartbeats(): Promise<string[]> {
    const problems: string[] = []
    for (const machine of this.servers) {
      const { exitCode } = await machine.shell(`grep -q fenceWaitMs ${guardDirectoryOf(machine.server)}/report.json`)
      if (exitCode !== 0) problems.push(`the guard of ${machine.name} does not use heartbeats`)
    }
    return problems
  }

  /** After a recovery or a removal, the cluster's quorum may depend on a server of this site. It is then no third vote. */
  async lacksThirdVote(): Promise<boolean> {
    const { servers, binding } = this
    if (binding.arbiter !== 'cluster' || servers.length > 2) return false
    const { voters = [] } = (await servers[0]?.status())?.quorum ?? {}
    return voters.length < 3 && servers.some(({ name }) => voters.includes(name))
  }

  /** The servers that do not yet report enough votes to survive the next death. */
  async missingVotes(): Promise<string[]> {
    const { servers, binding } = this
    const problems = servers.map(async (machine) => {
      const { siteLog, quorum } = (await machine.status()) ?? {}
      const logs = { 'the site log': siteLog, ...(this.#world.sites.length === 1 && { 'the cluster': quorum }) }
      return Object.entries(logs)
        .filter(([, log]) => !log?.leader || !(log.voters.length > 2 || log.arbiter?.startsWith(binding.arbiter)))
        .map(([name]) => `${name} has no third vote on ${machine.name}`)
    })
    return (await Promise.all(problems)).flat()
  }
}
