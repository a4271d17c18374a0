import { copyFile } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { pvcText } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { Lab } from '../../lab/lab.ts'
import { releaseExecutable } from '../../lab/other-release.ts'
import { type Destination, OutsideHost } from '../../outside/outside-host.ts'
import { serveRegistry } from '../../outside/registry.ts'
import { serveS3 } from '../../outside/s3-server.ts'
import type { Random } from '../../random/random.ts'
import { Clients } from '../applications/clients.ts'
import { Connections } from '../applications/connections.ts'
import type { Ledger } from '../applications/ledger.ts'
import { skipped } from '../contracts.ts'
import { Controls } from '../control/controls.ts'
import { bindings, type Role, type Setup, topologies } from '../plan.ts'
import { Administrator } from './administrator.ts'
import { BoundSite } from './bound-site.ts'
import type { Machine } from './machine.ts'
import { newMachine } from './new-machine.ts'
import { RealMachine } from './real-machine.ts'
import { Round } from './round.ts'
import { Site } from './site.ts'

/** One action of a procedure. It is repeated until it returns true. */
export type Action = () => Promise<boolean>

/** The servers, their surroundings, and what their administrator knows. */
export class World {
  readonly sites: Site[] = []
  readonly machines: Machine[] = []
  readonly ledgers: Ledger[] = []
  readonly admin: Administrator = new Administrator(this)
  readonly clients: Clients = new Clients(this)
  readonly controls: Controls = new Controls(this)
  /** The remaining actions of the procedures that the administrator has begun. */
  readonly tasks = new Map<string, Action[]>()
  /** By the name of the user, or of the stolen server. */
  readonly revoked = new Map<string, Bun.TLSOptions | undefined>()
  /** An agent was starved of CPU on purpose. */
  wasStarved = false
  /** An ingress proxy was stopped on purpose. */
  hadHungProxy = false
  round = new Round()
  /** This round's clients without timeouts. */
  connections: Connections | undefined
  bound: BoundSite | undefined
  lab!: Lab
  outside!: OutsideHost
  bucket!: Destination
  /** What a new server gets. */
  installed!: string

  constructor(
    readonly setup: Setup,
    readonly log: (text: string) => void,
    readonly signal?: AbortSignal,
  ) {}

  get present(): Machine[] {
    return this.machines.filter(({ isGone }) => !isGone)
  }

  get peers(): Machine[] {
    return this.present.filter(({ role }) => role === 'peer')
  }

  get realHosts(): RealMachine[] {
    return this.present.filter((machine) => machine instanceof RealMachine)
  }

  /** The executable under test. */
  get executable(): string {
    return this.outside.path('skein')
  }

  get recoveryKeyFlag(): string {
    return `--recovery-key-file ${this.outside.path('recovery-key')}`
  }

  named(name: string | null | undefined): Machine | undefined {
    return this.present.find((machine) => machine.name === name)
  }

  /** The servers that can run and serve the application of this PVC. */
  serversFor(pvc: string): Machine[] {
    return this.bound?.ledgers.some((ledger) => ledger.pvc === pvc) ? this.bound.servers : this.present
  }

  /** The site's internet connection fails while `during` runs. */
  async cutOff(site: Site, during: () => Promise<void>): Promise<void> {
    this.log(`the line of ${site.name} is cut`)
    await site.dropOnLine('iifname "wan" drop; oifname "wan"', during)
    this.log(`the line of ${site.name} is back`)
  }

  has(feature: Setup['features'][number]): boolean {
    return this.setup.features.includes(feature)
  }

  sleep(ms: number): Promise<void> {
    return setTimeout(ms, undefined, { signal: this.signal })
  }

  /** Accepts the losses of the last round, and notes where the data is now. */
  beginRound(): void {
    for (const ledger of this.ledgers) {
      const { primary, copies = [] } = this.round.volumes?.find((volume) => pvcText(volume) === ledger.pvc) ?? {}
      ledger.settle(
        primary,
        copies.map(({ node }) => node),
        copies.find(({ role }) => role === 'mirror')?.node,
      )
    }
    this.round = new Round()
  }

  /** Replaces the last round's clients, because they may hang for reasons that the manual allows. */
  async openConnections(): Promise<void> {
    await this.connections?.[Symbol.asyncDispose]()
    this.connections = new Connections(this)
    await this.connections.untilServed()
  }

  /** Before a disk is lost: copies that are listed as current must have the writes until now. */
  async noteCopies(): Promise<void> {
    const [atMs, volumes] = [Date.now(), await this.admin.volumes()]
    for (const ledger of this.ledgers) {
      const { primary, copies = [] } = volumes?.find((volume) => pvcText(volume) === ledger.pvc) ?? {}
      const isCurrent = (name: string) => copies.some(({ node, state }) => node === name && state === 'current')
      if (primary === ledger.held.primary && ledger.held.copies.every(isCurrent)) ledger.copiedMs = atMs
    }
  }

  /** The servers whose cluster state others can replace: all but an only voter. */
  async redundant(): Promise<Machine[]> {
    const voters = (await this.admin.machine?.status())?.quorum?.voters ?? []
    return this.present.filter(({ name }) => voters.some((voter) => voter !== name))
  }

  /** Reserves one of the candidates, as soon as no other step is using it. Each volume makes its server likelier. */
  async withMachine<Chosen extends Machine>(
    random: Random,
    candidates: Chosen[],
    act: (machine: Chosen) => Promise<unknown>,
  ): Promise<unknown> {
    const free = () => candidates.filter(({ isBusy, isOn, isGone }) => isOn && !isBusy && !isGone)
    while (free().length === 0 && candidates.some(({ isBusy }) => isBusy)) await this.sleep(1000)
    const holders = this.ledgers.flatMap(({ held }) => free().filter(({ name }) => name === held.primary))
    const machine = random.pick([...free(), ...holders])
    if (!machine) return skipped
    machine.isBusy = true
    return act(machine).finally(() => {
      machine.isBusy = false
    })
  }

  async open(executable: string): Promise<void> {
    this.lab = await Lab.forTest('drill')
    this.outside = await OutsideHost.open(this.lab, [
      'tcpdump',
      'python3',
      ...(this.has('postgres') ? ['postgresql'] : []),
    ])
    await copyFile(executable, this.executable)
    this.installed = this.has('last-release') ? this.outside.path('last-release') : this.executable
    if (this.has('last-release')) await copyFile(await releaseExecutable(), this.installed)
    await this.lab.rendezvous('meet', 250, 49737, this.executable)
    this.bucket = await serveS3(this.outside)
    this.outside.write('credentials', this.bucket.credentials)
    await serveRegistry(this.outside)
    const roles = topologies[this.setup.topology]
    for (let number = 1; number <= roles.length; number++) {
      const { router } = await (await this.lab.segment()).network(`site${number}`, number, 'plain')
      this.sites.push(new Site(`site${number}`, number, router))
    }
    const binding = bindings[this.setup.topology]
    this.bound = binding && new BoundSite(this, this.sites.at(-1)!, binding)
    for (const [at, site] of this.sites.entries()) for (const role of roles[at]!) await this.addMachine(site, role)
  }

  /** The machine is off, and its disk is empty. */
  async addMachine(site: Site, role: Role): Promise<Machine> {
    const machine = await newMachine(this, site, role)
    this.machines.push(machine)
    return machine
  }

  /** Lets the administrator work on the files of a machine whose agent is not running. */
  async unlock(machine: Machine): Promise<void> {
    await machine.bootWithoutAgent()
    if (machine.isEncrypted) await this.admin.run(`skein unlock ${this.recoveryKeyFlag}`, machine)
  }

  /** The machine and its data are lost permanently. */
  async destroy(machine: Machine): Promise<void> {
    machine.isGone = true
    await machine.powerOff()
    await machine.replaceDisk()
    this.log(`${machine.name} is gone, with its disk`)
  }

  async close(): Promise<void> {
    this.clients.stop()
    await this.connections?.[Symbol.asyncDispose]()
    await this.controls.stop()
    for (const machine of this.machines) {
      await machine.powerOff()
      await machine.server.disk?.detach()
      await machine.usbStick?.detach()
    }
    await this.bound?.stopWitness()
    for (const site of this.sites) await site.close()
    await this.outside?.close()
    await this.lab?.close()
  }
}
