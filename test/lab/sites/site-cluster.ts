import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { OutsideHost } from '../../outside/outside-host.ts'
import { registriesFile, serveRegistry } from '../../outside/registry.ts'
import { output } from '../command.ts'
import type { Line } from '../delay-box.ts'
import type { Host } from '../host.ts'
import { builtExecutable, Lab, type ServerEquipment } from '../lab.ts'
import { killMirrors } from '../mirror-process.ts'
import type { RealHost } from '../real-server.ts'
import type { Server } from '../server.ts'
import { SmallDisk } from '../small-disk.ts'
import { raiseMachineLimits } from './machine-limits.ts'

const rendezvous = { number: 250, port: 49737 }
const concurrentStarts = 3
const patienceMs = 900_000

export interface SiteClusterOptions {
  /** All members, the public ones included; at most 240. */
  nodes: number
  /** Servers behind each router. Default 1. */
  perSite?: number
  /** The `--site` of the servers behind each router, in order. Default: sites are detected. */
  siteNames?: string[]
  /** Members with a public address. With none (the default) there is a `skein rendezvous`. */
  publicMembers?: number
  /** Only used to raise the machine's limits. */
  podsPerNode?: number
  /** The uplink of every site behind NAT. Default: no delay, loss or rate limit. */
  line?: Line
  executable?: string
  /** Default: busybox. */
  images?: string[]
  /** Makes the last servers real hosts. Then `images` are on no server, but in the public registry `registry.test`. */
  realHosts?: RealHost[]
  /** Gives each server a disk of this size, which loses its unflushed data in a power cut. */
  diskMb?: number
  /** More flags of `skein start`. */
  flags?: string[]
  /** Keeps the first server as the only voter. */
  voters?: 1
  /** Makes every wait throw. */
  signal?: AbortSignal
}

/** The servers behind one uplink, or one public member. Its public address is 51.10.0.NUMBER. */
export interface Site {
  number: number
  isPublic: boolean
  /** The host whose interface `wan` is the uplink: the router, or the public member itself. */
  uplink: Host
  servers: Server[]
}

/** Agents with default settings in sites behind NAT routers that forget UDP mappings after 30 s. */
export class SiteCluster {
  readonly lab: Lab
  readonly sites: Site[] = []
  readonly #options: SiteClusterOptions
  readonly #restoreLimits: () => void
  #shared: string | undefined
  #registry: OutsideHost | undefined

  private constructor(lab: Lab, options: SiteClusterOptions) {
    this.lab = lab
    this.#options = options
    this.#restoreLimits = raiseMachineLimits(options.nodes, options.podsPerNode ?? 0)
  }

  /** Creates the networks and servers, in a lab or in a new test lab of this name. `start` starts the agents. */
  static async open(lab: Lab | string, options: SiteClusterOptions): Promise<SiteCluster> {
    const cluster = new SiteCluster(typeof lab === 'string' ? await Lab.forTest(lab) : lab, options)
    try {
      await cluster.#build()
      return cluster
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  /** The public host with the registry of the real hosts. It may run other servers too. */
  get outside(): OutsideHost | undefined {
    return this.#registry
  }

  get servers(): Server[] {
    return this.sites.flatMap(({ servers }) => servers)
  }

  get signal(): AbortSignal | undefined {
    return this.#options.signal
  }

  siteOf(server: Server): Site {
    return this.sites.find(({ servers }) => servers.includes(server))!
  }

  /** Starts the first server and joins the others, a few at a time. Only the first server gets a kubeconfig. */
  async start(joined?: (server: Server) => unknown): Promise<void> {
    const [first, ...waiting] = this.servers as [Server, ...Server[]]
    await first.up()
    if (this.#options.voters) await first.ask('node', 'voters', '1')
    const token = await first.token('--uses', String(this.servers.length))
    const joinNext = async () => {
      for (let server = waiting.shift(); server !== undefined; server = waiting.shift()) {
        // Hard links to the unpacked container runtime save disk space and page cache.
        if (!server.disk && !this.#options.realHosts)
          await output(['cp', '-al', join(first.dataDirectory, 'payload'), server.dataDirectory])
        await server.start(['--join', token])
        await this.untilReady([server])
        await joined?.(server)
      }
    }
    const results = await Promise.allSettled(Array.from({ length: concurrentStarts }, joinNext))
    for (const result of results) if (result.status === 'rejected') throw result.reason
    const voters = this.#options.voters ?? (this.servers.length < 3 ? 1 : 3)
    await this.until(
      'the voters are chosen',
      async () => ((await first.status())?.quorum?.voters.length ?? 0) >= voters,
    )
  }

  /**
   * Gives the voters and the rendezvous nine times the CPU share of other agents, until they restart. They work for all
   * nodes, and an equal share of two cores among fifty agents is far less than any real server has.
   */
  async favourVoters(known?: string[]): Promise<void> {
    const voters = known ?? (await this.leadership()).voters
    const pids = this.servers.filter(({ name }) => voters.includes(name)).map(({ pid }) => pid)
    for (const pid of [...pids, ...this.lab.rendezvousPids]) await writeFile(`/proc/${pid}/autogroup`, '-20')
  }

  async untilReady(servers = this.servers): Promise<void> {
    for (const server of servers) {
      await this.until(`${server.name} is ready`, async () => (await server.status())?.ready).catch(async (error) => {
        this.#options.signal?.throwIfAborted()
        throw new Error(`${error.message}\n${await server.logTail()}`)
      })
    }
  }

  /** Polls slowly enough not to load a large cluster. A check that throws counts as false. */
  async until(what: string, holds: () => Promise<boolean | undefined>): Promise<void> {
    const deadline = performance.now() + patienceMs
    while (!(await holds().catch(() => false))) {
      this.#options.signal?.throwIfAborted()
      if (performance.now() > deadline) throw new Error(`timed out after ${patienceMs / 1000} s waiting until ${what}`)
      await Bun.sleep(200 + 20 * this.servers.length)
    }
  }

  /** Repeats a request until it gives a result. An agent among fifty on two cores often responds too late. */
  async eventually<T>(what: string, request: () => Promise<T | undefined>): Promise<T> {
    let [result, failure]: [T?, unknown?] = []
    const succeeds = async () => {
      result = await request().catch((error) => {
        failure = error
        return undefined
      })
      return result !== undefined
    }
    await this.until(what, succeeds).catch((error: Error) => {
      throw new Error(error.message, { cause: failure })
    })
    return result!
  }

  /** The leader, and the quorum as it reports it. */
  leadership(): Promise<{ leader: Server; voters: string[]; term: number }> {
    return this.eventually('a server leads', async () => {
      for (const leader of this.servers) {
        const quorum = (await leader.status().catch(() => undefined))?.quorum
        if (quorum?.role === 'leader') return { ...quorum, leader }
      }
      return undefined
    })
  }

  /** Takes the server's link down, so that its kernel sends no resets when its processes are killed. */
  async unplug(server: Server): Promise<void> {
    await server.host.output(['ip', 'link', 'set', this.siteOf(server).isPublic ? 'wan' : 'eth0', 'down'])
  }

  async plugIn(server: Server): Promise<void> {
    const { isPublic, number } = this.siteOf(server)
    await server.host.output(['ip', 'link', 'set', isPublic ? 'wan' : 'eth0', 'up'])
    if (!isPublic) await server.host.output(['ip', 'route', 'replace', 'default', 'via', `192.168.${number}.1`])
  }

  async powerOffAll(): Promise<void> {
    await Promise.all(this.servers.filter(({ pid }) => pid !== undefined).map((server) => server.end('SIGKILL')))
    await killMirrors(this.servers.map(({ host }) => host))
    for (const server of this.servers) await server.powerOff()
  }

  async close(): Promise<void> {
    try {
      // A power cut would mount each disk again.
      const disks = this.servers.flatMap(({ disk }) => disk ?? [])
      for (const server of this.servers) server.disk = undefined
      await this.powerOffAll()
      for (const disk of disks) await disk.detach()
      await this.#registry?.close()
      await this.lab.close()
    } finally {
      this.#restoreLimits()
      if (this.#shared !== undefined) await rm(this.#shared, { recursive: true, force: true })
    }
  }

  async #build(): Promise<void> {
    const { nodes, perSite = 1, publicMembers = 0, line, signal, realHosts = [] } = this.#options
    const equipment = await this.#equipment()
    const segment = await this.lab.segment()
    for (let number = 1; this.servers.length < nodes; number++) {
      signal?.throwIfAborted()
      const nextName = () => `n${this.servers.length + 1}`
      if (number <= publicMembers) {
        const server = await this.lab.publicServer(nextName(), number, equipment)
        this.sites.push({ number, isPublic: true, uplink: server.host, servers: [server] })
        continue
      }
      const { router } = await segment.network(`site${number}`, number, 'plain')
      await segment.expireUdpMappings(router, 30)
      if (line !== undefined) await segment.degradeUplink(router, number, line)
      const siteName = this.#options.siteNames?.[number - publicMembers - 1]
      const flags = [...equipment.flags!, ...(siteName === undefined ? [] : ['--site', siteName])]
      const servers: Server[] = []
      this.sites.push({ number, isPublic: false, uplink: router, servers })
      while (servers.length < perSite && this.servers.length < nodes) {
        const place = [nextName(), router, number, servers.length + 2] as const
        const real = realHosts.at(this.servers.length - nodes)
        const server = await (real
          ? this.lab.realServer(...place, { ...equipment, ...real, flags })
          : this.lab.networkServer(...place, { ...equipment, flags }))
        // Without segmentation offload the router counts the packets that a wire would carry.
        await server.host.output(['ip', 'link', 'set', 'eth0', 'gso_max_segs', '1'])
        servers.push(server)
      }
    }
  }

  async #equipment(): Promise<ServerEquipment> {
    // One copy in the lab's file system: hard links need that, and a rebuild does not disturb the run.
    this.#shared = await mkdtemp(join(tmpdir(), 'skein-sites-'))
    const executable = join(this.#shared, 'skein')
    await output(['cp', '--reflink=auto', this.#options.executable ?? builtExecutable, executable])
    const flags = ['--dht', 'none', ...(this.#options.flags ?? [])]
    if (!this.#options.publicMembers) {
      await this.lab.rendezvous('meet', rendezvous.number, rendezvous.port, executable)
      flags.push('--rendezvous', `51.10.0.${rendezvous.number}:${rendezvous.port}`)
    }
    const { images = ['busybox'], diskMb, realHosts } = this.#options
    if (realHosts) {
      this.#registry = await OutsideHost.open(this.lab, [])
      await serveRegistry(this.#registry, images)
    }
    const prepare = async (server: Server) => {
      if (this.#registry)
        await Bun.write(join(server.configDirectory, 'registries.yaml'), registriesFile(this.#registry))
      if (diskMb !== undefined) server.disk = await SmallDisk.mount(server.dataDirectory, diskMb)
    }
    return { executable, sharesExecutable: true, flags, images: realHosts ? [] : images, prepare }
  }
}
