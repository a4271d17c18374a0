/** Three servers and a client on one LAN, with the benchmark's application and its clients. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { VolumeSummary } from '../../../agent/feature/data/volumes/shared/summary.ts'
import type { PoolsInUse } from '../../../agent/feature/network/load-balancer/shared/responses.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { output, run } from '../../lab/command.ts'
import { Clients } from '../../lab/connections/clients.ts'
import { nodeOfPeer } from '../../lab/connections/records.ts'
import { pullCables, type Repair } from '../../lab/faults/lan.ts'
import { RealServer } from '../../lab/real-server.ts'
import { manifest } from '../../lab/script-pod.ts'
import type { Server } from '../../lab/server.ts'
import { isServing } from '../../lab/sites/shop.ts'
import { SiteCluster } from '../../lab/sites/site-cluster.ts'
import { until } from '../../lab/until.ts'
import type { Role } from './accounting.ts'
import { addresses, chatObjects, databaseObjects, fewer, outsideGroups, podGroups, pool } from './application.ts'

const patienceMs = 600_000
/** The unit's RestartSec. */
const restartMs = 1000

export const peerOf = ({ metadata, spec }: Pod): string => `${metadata!.name}@${spec!.nodeName}`

/** The state before an event. */
export interface Placement {
  roles: Map<string, Role[]>
  /** The pods of the WebSocket server and of the database. */
  peers: string[]
}

export class Lan implements AsyncDisposable {
  readonly clients: Clients
  needsMirror = true
  /** The servers whose agent is restarted when it exits. */
  readonly #supervised = new Set<Server>()

  private constructor(
    readonly cluster: SiteCluster,
    readonly executable: string,
    /** A directory that all servers can read and write. */
    readonly shared: string,
  ) {
    this.clients = new Clients(join(shared, 'records'))
  }

  static async open(name: string, executable: string, signal: AbortSignal, hasRealHosts = false): Promise<Lan> {
    const options = { nodes: 3, perSite: 3, siteNames: ['lan'], images: ['python', 'postgres'], executable, signal }
    const shared = await mkdtemp(join(tmpdir(), 'skein-year-'))
    const realHosts = hasRealHosts ? Array(3).fill({ shares: [shared] }) : undefined
    const cluster = await SiteCluster.open(name, { ...options, realHosts, flags: ['--eviction-hard', 'none'] })
    return new Lan(cluster, executable, shared)
  }

  get hasRealHosts(): boolean {
    return this.servers[0] instanceof RealServer
  }

  #groups(groups: typeof podGroups): typeof podGroups {
    return this.hasRealHosts ? groups.map(fewer) : groups
  }

  #clientCount(serversOn: number): number {
    const countOf = (groups: typeof podGroups): number =>
      this.#groups(groups).reduce((sum, { count }) => sum + count, 0)
    return countOf(outsideGroups) + serversOn * countOf(podGroups)
  }

  get servers(): Server[] {
    return this.cluster.servers
  }

  named(name: string): Server {
    return this.servers.find((server) => server.name === name)!
  }

  other(server: Server): Server {
    return this.servers.find((other) => other !== server)!
  }

  async install(): Promise<void> {
    const { cluster, clients } = this
    const first = this.servers[0]!
    const withImages = (text: string): string =>
      this.hasRealHosts ? text.replaceAll(/skein\.local\/(?=python:|postgres:)/g, 'registry.test/') : text
    const apply = (namespace: string, objects: object[]): Promise<string> =>
      first.kubectl(['-n', namespace, 'create', '--validate=false', '-f', '-'], {
        stdin: withImages(manifest(...objects)),
      })
    await cluster.start()
    for (const server of this.servers) {
      await server.writeKubeconfig()
      this.#supervise(server)
    }
    await first.kubectl(['create', 'namespace', 'shop'])
    await cluster.eventually('shop is protected', () => first.ask('protect', 'shop', '--site', 'lan', '--yes'))
    await first.ask('pool', 'add', 'lan', pool)
    await apply('shop', databaseObjects)
    await apply('default', [...(await chatObjects(first.directory)), clients.daemonSet(this.#groups(podGroups))])
    const host = await (await cluster.lab.segment()).networkHost('client', cluster.sites[0]!.uplink, 1, 100)
    await this.untilWhole()
    clients.startOn(host, this.#groups(outsideGroups))
    await clients.untilServed(this.#clientCount(3), patienceMs)
  }

  sleep(ms: number): Promise<void> {
    return sleep(Math.max(0, ms), undefined, { signal: this.cluster.signal })
  }

  /** A check that throws counts as false. */
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const { signal } = this.cluster
    let failure = ''
    const remember = (error: Error): boolean => {
      failure = `; ${error.message}`
      return false
    }
    await until(what, async () => signal?.aborted || holds().catch(remember), patienceMs).catch((error: Error) => {
      throw new Error(error.message + failure)
    })
    signal?.throwIfAborted()
  }

  /** The pods of the application and of the clients. */
  async pods(server: Server): Promise<Pod[]> {
    return JSON.parse(await server.kubectl(['get', '--raw', '/api/v1/pods?labelSelector=app&resourceVersion=0'])).items
  }

  /** Every server is ready and has its pods, and the database's volume has a current replica. */
  async untilWhole(): Promise<void> {
    const first = this.servers[0]!
    await this.until('all servers are ready', async () =>
      (await Promise.all(this.servers.map((server) => server.status()))).every((status) => status?.ready),
    )
    await this.until('all seven pods are ready', async () => {
      const pods = await this.pods(first)
      return pods.length === 7 && pods.every(isServing)
    })
    await this.until('the volume has a current replica', async () => {
      const { state, mode, copies }: VolumeSummary = JSON.parse(
        await first.ask('volumes', 'describe', 'shop/data-db-0', '-o', 'json'),
      )
      // The last release has mirrors only on real hosts.
      if (this.needsMirror && mode !== 'mirrored') throw new Error(`the volume is ${mode}`)
      // A former primary's diverged version makes the volume `degraded`.
      return ['ready', 'degraded'].includes(state) && copies.some((copy) => copy.state === 'current')
    })
  }

  /** Gives all clients new connections. Repeats that while a Service still avoids a server that has just returned. */
  async reconnect(serversOn: number): Promise<void> {
    await this.until('the WebSockets of each kind reach every server', async () => {
      await this.clients.restart(this.#clientCount(serversOn))
      const peers = Map.groupBy(this.clients.histories(), ({ group }) => group)
        .values()
        .map((clients) => clients.flatMap(({ connections }) => connections[0]?.peer ?? []))
        .filter(([peer]) => peer?.startsWith('chat-'))
      return peers.every((own) => new Set(own.map(nodeOfPeer)).size === serversOn)
    })
  }

  async placement(): Promise<Placement> {
    const first = this.servers[0]!
    const pods = (await this.pods(first)).filter(({ metadata }) => metadata!.labels!.app !== 'clients')
    const roles = new Map<string, Role[]>(this.servers.map(({ name }) => [name, []]))
    roles.get(pods.find(({ metadata }) => metadata!.name === 'db-0')!.spec!.nodeName!)!.push('database')
    let holders: (string | undefined)[] = []
    await this.until('each address has a holder', async () => {
      const inUse: PoolsInUse = JSON.parse(await first.ask('pool', 'list', '-o', 'json'))
      holders = Object.values(addresses).map((own) => inUse.addresses.find(({ address }) => address === own)?.node)
      return holders.every((name) => name !== undefined && roles.has(name))
    })
    for (const [index, role] of Object.keys(addresses).entries()) roles.get(holders[index]!)!.push(role as Role)
    return { roles, peers: pods.map(peerOf) }
  }

  pullCable(server: Server): Promise<Repair> {
    return pullCables({ router: this.cluster.sites[0]!.uplink, name: `host${this.servers.indexOf(server) + 2}` })
  }

  /** The cable is pulled first, so that the kernel reports nothing of the dying processes. The repair plugs it in. */
  async cutPower(server: Server): Promise<Repair> {
    this.#supervised.delete(server)
    const plugIn = await this.pullCable(server)
    await server.powerOff()
    return plugIn
  }

  /** As systemd does: the agent stops first, and the remaining processes get SIGTERM and then SIGKILL while the network is up. */
  async shutDown(server: Server): Promise<Repair> {
    this.#supervised.delete(server)
    await server.end('SIGTERM')
    const processes = async (): Promise<string[]> =>
      (await output(['ip', 'netns', 'pids', server.host.name])).split('\n').filter(Boolean)
    await run(['kill', '-TERM', ...(await processes())])
    const commands = async (): Promise<string> =>
      (await run(['ps', '-o', 'args=', '-p', `${await processes()}`])).stdout
    await this.until('the address responder has exited', async () => !(await commands()).includes('skein-responder'))
    await server.powerOff()
    return this.pullCable(server)
  }

  /** For a server that is off: it keeps only the executable and the image archives. */
  async wipe(server: Server): Promise<void> {
    if (server instanceof RealServer) return server.replaceDisk()
    const { dataDirectory } = server
    for await (const name of new Bun.Glob('*').scan({ cwd: dataDirectory, onlyFiles: false, dot: true }))
      if (name !== 'images') await rm(join(dataDirectory, name), { recursive: true })
  }

  async boot(server: Server, flags: string[] = []): Promise<void> {
    await server.start(flags)
    this.#supervise(server)
  }

  #supervise(server: Server): void {
    // On a real host, systemd does it.
    const { exited } = server
    if (!exited) return
    this.#supervised.add(server)
    void exited.then(async () => {
      if (!this.#supervised.has(server)) return
      await Bun.sleep(restartMs)
      if (this.#supervised.has(server)) await this.boot(server)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#supervised.clear()
    await this.clients[Symbol.asyncDispose]()
    await this.cluster.close()
    await rm(this.shared, { recursive: true, force: true })
  }
}
