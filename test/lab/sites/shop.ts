import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../../agent/framework/data-directory.ts'
import type { Deployment } from '../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Lab } from '../lab.ts'
import { manifest } from '../script-pod.ts'
import type { Server } from '../server.ts'
import { cutLine, restoreLine } from './line.ts'
import { SiteCluster, type SiteClusterOptions } from './site-cluster.ts'

const namespace = 'retail'

/** A web server that responds with its variable VERSION. Its pods prefer different nodes, and mount a ConfigMap and a Secret. */
export function webDeployment(name: string, replicas: number, site?: string): Deployment {
  const labels = { app: name }
  const podAffinityTerm = { labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }
  const container = {
    name: 'main',
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', 'echo $VERSION | tee /tmp/index.html; exec httpd -f -h /tmp'],
    env: [{ name: 'VERSION', value: '1' }],
    volumeMounts: [{ name: 'settings', mountPath: '/settings' }],
  }
  const sources = [{ configMap: { name: 'settings' } }, { secret: { name: 'settings' } }]
  const spec = {
    containers: [container],
    volumes: [{ name: 'settings', projected: { sources } }],
    terminationGracePeriodSeconds: 1,
    nodeSelector: site === undefined ? undefined : { 'skein.local/site': site },
    affinity: {
      podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] },
    },
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  }
}

export function isServing({ metadata, status }: Pod): boolean {
  const isReady = status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  return isReady === true && !metadata!.deletionTimestamp
}

/** Head office is one public server, the only voter. The shop has n2 and n3. */
export const smallShop: Partial<SiteClusterOptions> = { nodes: 3, publicMembers: 1, siteNames: ['shop'], voters: 1 }

/** The sites `office` (n1, n2), which has the quorum, and `shop` (n3, n4), each behind NAT, with the autonomous namespace `retail`. */
export class Shop {
  /** The default limit of each wait. */
  patienceMs = 120_000
  readonly #byAddress: Server[]
  #witness: Bun.Subprocess | undefined

  private constructor(readonly cluster: SiteCluster) {
    this.#byAddress = [...this.servers]
  }

  static async open(lab: Lab | string, options: Partial<SiteClusterOptions> = {}): Promise<Shop> {
    const shop = new Shop(
      await SiteCluster.open(lab, {
        nodes: 4,
        perSite: 2,
        flags: ['--eviction-hard', 'none'],
        siteNames: ['office', 'shop'],
        ...options,
      }),
    )
    if (options.realHosts?.length) shop.patienceMs = 600_000
    return shop
  }

  get office(): Server {
    return this.cluster.servers[0]!
  }

  /** The shop's servers. After `start`, the first has the lowest number, and so becomes a branch's primary. */
  get servers(): Server[] {
    return (this.cluster.sites[1] ?? this.cluster.sites[0]!).servers
  }

  /** Starts the agents, and waits until autonomy is enabled on all of them. */
  async start(): Promise<void> {
    await this.cluster.start()
    for (const server of this.servers) await server.writeKubeconfig()
    await this.createNamespace()
  }

  /** The rest of `start`, for agents that are already up. */
  async createNamespace(): Promise<void> {
    const { cluster, office } = this
    const numberOf = ({ dataDirectory }: Server): number =>
      JSON.parse(readFileSync(dataDirectoryAt(dataDirectory).assignment, 'utf8')).nodeNumber
    this.servers.sort((a, b) => numberOf(a) - numberOf(b))
    await this.create(
      {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: namespace, labels: { 'skein.local/autonomy': 'site' } },
      },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { currency: 'EUR' } },
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'settings' }, stringData: { pin: '1234' } },
    )
    await this.until('head office has the quorum', async () => {
      const { voters } = (await office.status())!.quorum!
      return this.servers.filter(({ name }) => voters.includes(name)).length < voters.length / 2
    })
    for (const server of cluster.servers) await this.untilState(server, 'connected')
  }

  addressOf(server: Server): string {
    return `192.168.${this.cluster.siteOf(server).number}.${this.#byAddress.indexOf(server) + 2}`
  }

  /** Needs a bound namespace. */
  async useRouter(): Promise<void> {
    await this.office.kubectl(['patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":"router"}}'])
    await this.untilPaired('router')
  }

  /** Starts a witness on a machine of its own in the shop, and makes it the third vote. Needs a bound namespace. */
  async useWitness(): Promise<void> {
    const { cluster, office } = this
    const { uplink, number } = cluster.siteOf(this.servers[0]!)
    const host = await (await cluster.lab.segment()).networkHost('witness', uplink, number, 9)
    const command = [office.executable, 'witness', 'start', '--directory', join(office.directory, 'witness')]
    // It outlives the demo's script, as the agents do.
    this.#witness = Bun.spawn(['setsid', ...host.command(command)], {
      env: process.env,
      stdio: ['ignore', 'ignore', 'ignore'],
    })
    this.#witness.unref()
    const set = ['witness', 'set', `192.168.${number}.9`, '--site', 'shop']
    await this.until('the witness is set', () => office.ask(...set).then(() => true))
    await this.untilPaired('witness')
  }

  /** Waits until both servers vote in the site log, with this kind of arbiter. */
  async untilPaired(arbiter: string): Promise<void> {
    for (const server of this.servers) {
      await this.until(`${server.name} has the arbiter ${arbiter}`, async () => {
        const log = (await server.status())!.siteLog!
        return log.leader !== undefined && log.arbiter!.startsWith(arbiter)
      })
    }
  }

  /** Runs kubectl in the namespace. In the shop it uses the context `site`. */
  kubectl(server: Server, ...args: string[]): Promise<string> {
    return server.kubectl(['-n', namespace, ...(this.servers.includes(server) ? ['--context', 'site'] : []), ...args])
  }

  /** Creates the objects at head office. */
  async create(...objects: object[]): Promise<void> {
    await this.office.kubectl(['-n', namespace, 'create', '--validate=false', '-f', '-'], {
      stdin: manifest(...objects),
    })
  }

  /** The pods that this server knows, without waiting for a quorum. */
  async pods(server: Server): Promise<Pod[]> {
    const path = `/api/v1/namespaces/${namespace}/pods?resourceVersion=0`
    return JSON.parse(await this.kubectl(server, 'get', '--raw', path)).items
  }

  async cutLine(): Promise<void> {
    await cutLine(this.cluster.sites[1]!.uplink)
  }

  async restoreLine(): Promise<void> {
    await restoreLine(this.cluster.sites[1]!.uplink)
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

  untilState(server: Server, state: 'connected' | 'branch'): Promise<void> {
    return this.until(`${server.name} is in state ${state}`, async () => {
      const { autonomy } = (await server.status())!
      return autonomy?.state === state && (autonomy.branch?.phase ?? 'open') === 'open'
    })
  }

  /** A check that throws counts as false. */
  async until(what: string, holds: () => Promise<boolean>, timeoutMs = this.patienceMs): Promise<void> {
    let cause: unknown
    for (const deadline = performance.now() + timeoutMs; performance.now() < deadline; await Bun.sleep(300)) {
      this.cluster.signal?.throwIfAborted()
      try {
        if (await holds()) return
      } catch (error) {
        cause = error
      }
    }
    throw new Error(`timed out waiting until ${what}`, { cause })
  }

  /** Each server's pods and the end of its log, and the change history, to explain a failure. */
  async describe(): Promise<string> {
    const parts = this.cluster.servers.map(async (server) => {
      const pods = await this.kubectl(server, 'get', 'pods,replicasets', '-o', 'wide').catch(() => '')
      return `--- ${server.name}\n${pods}${await server.logTail()}`
    })
    parts.push(this.office.ask('log', '--all', '--limit', '60').catch(String))
    return (await Promise.all(parts)).join('\n')
  }

  async close(): Promise<void> {
    this.#witness?.kill('SIGKILL')
    await this.#witness?.exited
    await this.cluster.close()
  }
}
