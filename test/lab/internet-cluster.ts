import type { NamedLink } from '../../agent/framework/status.ts'
import type { NodeTransport } from '../../agent/network/rpc.ts'
import { Lab, type ServerEquipment } from './lab.ts'
import type { NatKind, NatLab, Site, SiteKind, SiteOptions } from './nat-lab.ts'
import type { Server } from './server.ts'
import type { StockDht } from './stock-dht.ts'
import { until } from './until.ts'

/** A site with its server. */
export interface ServerSite extends Site {
  server: Server
  /** The public address is 51.10.0.NUMBER. */
  number: number
}

const rendezvous = { number: 50, port: 49737 }
/** Routers that change their address take the next of these numbers. */
const spareNumbers = { first: 100, count: 90 }

/** Servers in sites of any kind, beside a DHT of stock nodes. The first server creates the cluster. */
export class InternetCluster {
  readonly sites: ServerSite[] = []
  readonly #founderFlags: string[] = []
  #addressChanges = 0

  private constructor(
    readonly lab: Lab,
    readonly segment: NatLab,
    readonly dht: StockDht,
  ) {}

  static async open(name: string): Promise<InternetCluster> {
    const lab = await Lab.forTest(name)
    try {
      const segment = await lab.segment()
      return new InternetCluster(lab, segment, await segment.dht())
    } catch (error) {
      await lab.close()
      throw error
    }
  }

  get servers(): Server[] {
    return this.sites.map(({ server }) => server)
  }

  get dhtFlags(): string[] {
    return ['--dht', this.dht.bootstrap]
  }

  /** Starts a rendezvous, which the cluster is then created with. */
  async addRendezvous(): Promise<void> {
    await this.lab.dualStackRendezvous('meet', rendezvous.number, rendezvous.port)
    const { number, port } = rendezvous
    this.#founderFlags.push('--rendezvous', `51.10.0.${number}:${port}`, `[2001:db8:10::${number}]:${port}`)
  }

  /** Adds a site whose server is named s1, s2 and so on. The server is not started. */
  async add(kind: SiteKind, options: ServerEquipment & SiteOptions = {}): Promise<ServerSite> {
    const number = this.sites.length + 1
    const site = await this.lab.internetServer(`s${number}`, number, kind, { images: ['busybox'], ...options })
    this.sites.push({ ...site, number })
    return this.sites.at(-1)!
  }

  /** Starts the first server. */
  create(...flags: string[]): Promise<void> {
    return this.servers[0]!.up([...this.dhtFlags, ...this.#founderFlags, ...flags])
  }

  /** The flags with which one server joins. */
  async joinFlags(): Promise<string[]> {
    return [...this.dhtFlags, '--join', await this.servers[0]!.token()]
  }

  /** Starts all servers, and waits until they are ready and have chosen their voters. */
  async form(): Promise<void> {
    const [founder, ...others] = this.servers as [Server, ...Server[]]
    await this.create()
    await Promise.all(others.map(async (server) => server.up(await this.joinFlags())))
    if (others.length < 2) return
    await until('three voters', async () => (await founder.status())!.quorum!.voters.length >= 3)
  }

  /** The site's router gets a new public address and this kind of NAT, and forgets all connections. */
  async changeUplink(site: ServerSite, nat: NatKind): Promise<void> {
    const number = spareNumbers.first + (this.#addressChanges++ % spareNumbers.count)
    await this.segment.changeNat(site.uplink, nat)
    await this.segment.changePublicAddress(site.uplink, site.number, number)
    site.number = number
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.lab.close()
  }
}

/** The link from one server to another, if it is connected. */
export async function linkOf(from: Server, to: Server): Promise<NamedLink | undefined> {
  return (await from.status())?.links?.find(({ node, state }) => node === to.name && state === 'connected')
}

export interface Path {
  /** `udp`, `websocket` or `relayed`; undefined without a link. */
  link: string | undefined
  /** The first word of the transport of pod traffic, such as `tunnel` or `link`; undefined if it does not work. */
  pods: string | undefined
}

export const directPath: Path = { link: 'udp', pods: 'tunnel' }

/** Probes the path from one server to another, as `skein network` does. */
export async function pathOf(from: Server, to: Server): Promise<Path> {
  const { stdout } = await from.skein(['network', '--output', 'json', '--data-dir', from.dataDirectory])
  // A node that is still starting prints nothing.
  const transport = (JSON.parse(stdout || '[]') as NodeTransport[]).find(({ node }) => node === to.name)
  return { link: (await linkOf(from, to))?.way, pods: transport?.isWorking ? transport.way.split(' ')[0] : undefined }
}

/** Returns the path as soon as it is accepted, or as it is after the timeout. */
export async function settledPath(
  from: Server,
  to: Server,
  accepts: (path: Path) => boolean,
  timeoutMs: number,
): Promise<Path> {
  for (const endMs = performance.now() + timeoutMs; ; await Bun.sleep(1000)) {
    const path = await pathOf(from, to)
    if (accepts(path) || performance.now() > endMs) return path
  }
}

export const isDirect = (path: Path): boolean => Bun.deepEquals(path, directPath)
