import type { Ledger } from '../applications/ledger.ts'
import type { Binding } from '../plan.ts'
import type { Machine } from './machine.ts'
import type { Site } from './site.ts'
import type { World } from './world.ts'

/** The site to which the applications are bound. Its witness, if it has one, runs on the router. */
export class BoundSite {
  readonly #world: World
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

  startWitness(): void {
    const { executable, outside } = this.#world
    const command = this.site.router.command([executable, 'witness', 'start', '--directory', outside.path('witness')])
    this.#witness = Bun.spawn(command, { env: process.env, stdout: 'ignore', stderr: 'ignore' })
  }

  async stopWitness(): Promise<void> {
    this.#witness?.kill('SIGKILL')
    await this.#witness?.exited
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
