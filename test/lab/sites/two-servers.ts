import { join } from 'node:path'
import type { Host } from '../host.ts'
import type { Lab } from '../lab.ts'
import type { Server } from '../server.ts'
import { until } from '../until.ts'
import { SiteCluster } from './site-cluster.ts'

/** A cluster of two servers in the site `shop`, behind NAT. A witness can run on their router or on the rendezvous server. */
export class TwoServers {
  #witness: Bun.Subprocess | undefined

  constructor(readonly cluster: SiteCluster) {}

  static async open(lab: Lab | string, images: string[] = []): Promise<TwoServers> {
    const flags = ['--eviction-hard', 'none']
    return new TwoServers(await SiteCluster.open(lab, { nodes: 2, perSite: 2, siteNames: ['shop'], flags, images }))
  }

  get servers(): [Server, Server] {
    return this.cluster.servers as [Server, Server]
  }

  get router(): Host {
    return this.cluster.sites[0]!.uplink
  }

  get witnessDirectory(): string {
    return join(this.servers[0].directory, 'witness')
  }

  async start(): Promise<void> {
    await this.cluster.start()
    await this.servers[1].writeKubeconfig()
    await until('the Site exists', () => this.servers[0].kubectl(['get', 'site', 'shop']).then(Boolean, () => false))
  }

  /** Returns its address. */
  startLanWitness(...flags: string[]): string {
    const command = [this.servers[0].executable, 'witness', 'start', '--directory', this.witnessDirectory]
    this.#witness = Bun.spawn(this.router.command([...command, ...flags]), { stdout: 'ignore', stderr: 'ignore' })
    return '192.168.1.1'
  }

  async stopLanWitness(): Promise<void> {
    this.#witness?.kill('SIGKILL')
    await this.#witness?.exited
  }

  async startPublicWitness(): Promise<string> {
    await this.cluster.lab.restartRendezvous('meet', 0, ['--witness', `${this.witnessDirectory}-public`])
    return '51.10.0.250'
  }

  async setWitness(address: string): Promise<void> {
    await until('the witness is set', () => this.servers[0].ask('witness', 'set', address).then(Boolean, () => false))
    await this.paired(`witness ${address}:49741`)
  }

  /** Returns the leader and the follower. */
  async paired(arbiter: string): Promise<[Server, Server]> {
    const [a, b] = this.servers
    for (const server of [a, b, a])
      await until(`${server.name} has the arbiter ${arbiter}`, async () => {
        const quorum = (await server.status())?.quorum
        return quorum?.hasQuorum === true && quorum.arbiter?.startsWith(arbiter) === true
      })
    return (await a.status())!.quorum!.leader === a.name ? [a, b] : [b, a]
  }

  /** Creates a ConfigMap as soon as the server accepts writes. */
  write(server: Server, name: string): Promise<void> {
    return until(`${server.name} accepts a write`, () =>
      server.kubectl(['create', 'configmap', name]).then(Boolean, (error) => String(error).includes('already exists')),
    )
  }

  async powerOff(server: Server): Promise<void> {
    await this.cluster.unplug(server)
    await server.powerOff()
  }

  async powerOn(server: Server): Promise<void> {
    await this.cluster.plugIn(server)
    await server.start()
    await server.ready()
  }

  async close(): Promise<void> {
    await this.stopLanWitness()
    await this.cluster.close()
  }
}
