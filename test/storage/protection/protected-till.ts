import assert from 'node:assert/strict'
import type { SiteReport } from '../../../agent/feature/sites/sites/check/finding.ts'
import type { Prediction } from '../../../agent/feature/sites/sites/check/prediction.ts'
import type { VolumeMode } from '../../../api/object/volume-kind.ts'
import { pullCables, type Repair, type SwitchPort } from '../../lab/faults/lan.ts'
import { guardDirectoryOf, shellOn } from '../../lab/faults/server.ts'
import { RealServer } from '../../lab/real-server.ts'
import type { Server } from '../../lab/server.ts'
import { LanTill } from '../../lab/sites/lan-till.ts'
import { Shop, smallShop } from '../../lab/sites/shop.ts'
import type { SiteClusterOptions } from '../../lab/sites/site-cluster.ts'
import { tillImages } from '../../lab/sites/till.ts'
import { Customers } from './customers.ts'
import type { Outcome } from './outcome.ts'

export interface Setup {
  /** The mode that a default PVC must get. Only the last release gives it a copy. */
  mode: VolumeMode
  hasRealHosts: boolean
}

export const setups = {
  copied: { mode: 'copied', hasRealHosts: false },
  mirrored: { mode: 'mirrored', hasRealHosts: false },
  'mirrored-hosts': { mode: 'mirrored', hasRealHosts: true },
} satisfies Record<string, Setup>

export interface Roles {
  primary: Server
  standby: Server
}

/** PostgreSQL with default settings and customers who never stop. Its image is only in a registry behind the shop's line. */
export class ProtectedTill extends LanTill {
  readonly customers: Customers = new Customers(this)
  readonly #repairs: Repair[] = []
  /** The servers that are off. */
  readonly #plugs = new Map<Server, Repair | undefined>()

  private constructor(
    shop: Shop,
    readonly setup: Setup,
  ) {
    super(shop)
  }

  static async start(name: string, setup: Setup, options: Partial<SiteClusterOptions> = {}): Promise<ProtectedTill> {
    const hosts = setup.hasRealHosts ? { realHosts: [{}, {}] } : { realHosts: [], diskMb: 8000 }
    const shop = await Shop.open(name, { ...smallShop, flags: [], images: tillImages, ...hosts, ...options })
    const till = new ProtectedTill(shop, setup)
    shop.patienceMs = Math.max(shop.patienceMs, 180_000)
    try {
      await till.install()
      till.customers.start()
      await till.customers.untilServed()
      return till
    } catch (error) {
      await till.close()
      throw error
    }
  }

  /** By the last acknowledgement. */
  get cast(): Roles {
    const [one, other] = this.shop.servers as [Server, Server]
    return one.name === this.customers.last.node ? { primary: one, standby: other } : { primary: other, standby: one }
  }

  portOf(server: Server): SwitchPort {
    return { router: this.shop.cluster.siteOf(server).uplink, name: `host${this.shop.addressOf(server).split('.')[3]}` }
  }

  async usesGrants(server: Server): Promise<boolean> {
    return (await shellOn(server, `cat ${guardDirectoryOf(server)}/report.json`)).includes('"fenceWaitMs"')
  }

  /** Waits until `skein site check` calls the standby ready, and returns its prediction for the primary's death. */
  async untilProtected(arbiter = 'cluster'): Promise<Prediction> {
    const { shop } = this
    await this.untilReplicated(arbiter)
    let report!: SiteReport
    await shop.until('the standby is ready', async () => {
      await Bun.sleep(1000)
      for (const server of shop.servers) assert(await this.usesGrants(server), `${server.name} still relies on ARP`)
      const check = ['site', 'check', 'shop', '-o', 'json', '--data-dir', shop.office.dataDirectory]
      report = JSON.parse((await shop.office.skein(check)).stdout).sites[0]
      assert.deepEqual(report.standby, [])
      return true
    })
    return report.predictions.find(({ failure, node }) => failure === 'death' && node === this.customers.last.node)!
  }

  /** The first part of `untilProtected`. */
  async untilReplicated(arbiter = 'cluster'): Promise<void> {
    const { shop } = this
    await this.customers.untilServed()
    for (const server of shop.servers) await shop.untilState(server, 'connected')
    await shop.untilPaired(arbiter)
    const sinceMs = Date.now()
    await shop.until(`the volume is ${this.setup.mode}`, async () => {
      await Bun.sleep(1000)
      const { mode, primary, copies } = await this.volume(shop.office)
      assert.deepEqual([mode, primary, copies[0]?.state], [this.setup.mode, this.customers.last.node, 'current'])
      return mode === 'mirrored' || Date.parse(copies[0]!.takenAt!) > sinceMs
    })
  }

  /** Keeps a fault until `repair`. */
  async inject(fault: Repair | Promise<Repair>): Promise<void> {
    this.#repairs.push(await fault)
  }

  /** The cable is pulled first, because a namespace's kernel survives and would reset the connections. */
  async cutPower(server: Server, { keepsLink = false } = {}): Promise<void> {
    const plugIn = await pullCables(this.portOf(server))
    this.#plugs.set(server, plugIn)
    await server.powerOff()
    if (keepsLink) await plugIn()
  }

  async shutDown(server: Server): Promise<void> {
    assert(server instanceof RealServer)
    this.#plugs.set(server, undefined)
    await server.machine.run('systemctl poweroff')
    await this.shop.until(`${server.name} is off`, async () => !server.isOn)
  }

  async reboot(server: Server): Promise<void> {
    assert(server instanceof RealServer)
    const { reboots } = server
    await server.machine.run('systemctl reboot')
    await this.shop.until(`${server.name} reboots`, async () => server.reboots > reboots)
    await server.boot()
  }

  async boot(server: Server): Promise<void> {
    await this.#plugs.get(server)?.()
    this.#plugs.delete(server)
    await server.start()
  }

  /** Ends all faults, the latest first, and boots the servers that are off. */
  async repair(): Promise<void> {
    for (const repair of this.#repairs.splice(0).reverse()) await repair()
    await Promise.all([...this.#plugs.keys()].map((server) => this.boot(server)))
    for (const server of this.shop.servers) await server.ready(this.shop.patienceMs)
  }

  /** Stops the primary, and waits until the standby sells. */
  async failOver(stop = (primary: Server): Promise<void> => this.cutPower(primary)): Promise<Outcome> {
    const { customers, shop } = this
    const before = customers.last
    await stop(this.cast.primary)
    await shop.until('the standby sells', async () => customers.last.node !== before.node)
    await customers.untilServed()
    return customers.outcomeSince(before)
  }

  override async close(): Promise<void> {
    await this.customers.stop()
    await super.close()
  }
}
