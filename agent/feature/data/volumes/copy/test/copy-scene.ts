import { mkdtempSync, rmSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CopyPolicy, ReplicatedVolume, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { type Logger, silentLogger } from '../../../../../../mesh/logger/logger.ts'
import type { Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import { until } from '../../../../../../test/lab/until.ts'
import { withOwner } from '../../../../../control/volume-state/ownership.ts'
import type { Peers } from '../../../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../../../framework/test/peers.ts'
import { TrafficAttribution } from '../../../../../framework/traffic-attribution.ts'
import type { Threshold } from '../../../../../worker/model/eviction-thresholds.ts'
import type { VolumeUser } from '../../../../../worker/volume-users.ts'
import { withPrimary } from '../../decision/primary-change.ts'
import { NodeHolders } from '../../holder/node-holders.ts'
import type { HolderContext } from '../../holder/plugin.ts'
import type { HolderReport, HolderReports } from '../../holder/report.ts'
import type { Image, ImageStore } from '../../image/image.ts'
import { DiskImageStore } from '../../image/store/store.ts'
import { hostOf, switchOff } from '../../image/test/real-images.ts'
import { readLedger } from '../ledger.ts'
import { startCopies } from '../plugin.ts'

/** Nodes s1, s2, ... with the real holder, this plug-in, real images and real tunnels. The API and the pods are stand-ins. */
export class CopyScene {
  readonly directory = mkdtempSync(join(tmpdir(), 'skein-copies-'))
  readonly volumes = new Map<string, ReplicatedVolume>()
  readonly mesh = linkedPeers(3, 0)
  readonly nodes = this.mesh.all.map((peers) => new SceneNode(this, peers)) as [SceneNode, SceneNode, SceneNode]
  /** Their reasons. */
  readonly events: string[] = []
  readonly log: string[] = []
  revision = 0
  readonly reports: HolderReports = {
    ask: (name, ...request) => this.nodes.find((node) => node.name === name)!.respond(...request),
  }

  async start(): Promise<void> {
    for (const node of this.nodes) await node.start()
  }

  async create(
    name = 'v',
    { copies = ['s2'], sizeBytes = 2 ** 25, policy = {} as Partial<CopyPolicy>, isBtrfs = false } = {},
  ): Promise<void> {
    const defaults = { everySeconds: 0.2, copies: copies.length, failover: 'manual', maxLossSeconds: 300 } as const
    const spec = {
      mode: 'copied',
      filesystem: isBtrfs ? undefined : 'ext4',
      sizeBytes,
      claim: { namespace: 'shop', name, uid: name },
      policy: { ...defaults, ...policy },
    } as const
    this.store({ metadata: { name }, spec, status: { epoch: 1, primary: 's1', copies } })
    await this.until('the volume is populated', () => this.state(name).populated === true)
  }

  /** Makes the volume one of a bound namespace, until its next change. */
  bind(name = 'v'): void {
    const latest = { ...this.volumes.get(name)!, metadata: { name, resourceVersion: String(++this.revision) } }
    this.volumes.set(name, withOwner(latest, { site: 'shop', generation: 1, version: 1 }))
    for (const node of this.nodes) node.catchUp()
  }

  state(name = 'v'): VolumeState {
    return this.volumes.get(name)!.status
  }

  change(status: VolumeState, name = 'v'): void {
    this.store({ ...this.volumes.get(name)!, status })
  }

  store(volume: ReplicatedVolume): ReplicatedVolume {
    const stored = { ...volume, metadata: { name: volume.metadata!.name!, resourceVersion: String(++this.revision) } }
    this.volumes.set(stored.metadata.name, stored)
    for (const node of this.nodes) node.catchUp()
    return stored
  }

  async promote(node: SceneNode, name = 'v'): Promise<void> {
    this.change(withPrimary(this.state(name), node.name, this.state(name).epoch + 1), name)
    await node.untilPrimary(name)
  }

  until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    return until(what, holds, 240_000).catch(({ message }) => {
      throw new Error([message, ...this.log.slice(-15)].join('\n'))
    })
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop().then(() => switchOff(node.directory))))
    rmSync(this.directory, { recursive: true })
  }
}

export class SceneNode {
  readonly name: string
  readonly directory: string
  site = 'shop'
  logId = 'first'
  /** The pods on this node, each of which uses all volumes. */
  users: VolumeUser[] = []
  evictionThresholds: readonly Threshold[] = []
  images!: ImageStore
  #holders: NodeHolders | undefined
  #host: ReturnType<typeof hostOf> | undefined
  #isCut = false
  #sentBytes = 0
  readonly #attribution = new TrafficAttribution()
  readonly #handlers = new Map<string, Parameters<Tunnels['accept']>[1]>()

  constructor(
    private readonly scene: CopyScene,
    readonly peers: Peers,
  ) {
    this.name = peers.links.self
    this.directory = join(scene.directory, this.name)
  }

  /** As `skein network --traffic` counts them. */
  get sentBytes(): number {
    for (const { sentBytes } of this.#attribution.takeCarried()) this.#sentBytes += sentBytes
    return this.#sentBytes
  }

  async start(): Promise<void> {
    const { scene } = this
    this.#host = hostOf(this.directory)
    this.images = await DiskImageStore.open(this.directory, this.#host)
    const note = (...line: unknown[]) => scene.log.push(`${this.name} ${JSON.stringify(line)}`)
    const log: Logger = { ...silentLogger, info: note, warn: note, child: () => log }
    const nodeOf = (name: string) => scene.nodes.find((node) => node.name === name)!
    const shared = { nodeName: this.name, images: this.images, reports: scene.reports, log }
    const context: Partial<HolderContext> = {
      ...shared,
      peers: { ...this.peers, tunnels: this.#tunnels() },
      node: {
        attribution: this.#attribution,
        replicatedUsers: { evictionThresholds: this.evictionThresholds },
      } as HolderContext['node'],
      siteOf: (name) => nodeOf(name).site,
      held: (name) => this.#holders?.holders.get(name),
    }
    const get = async (name: string) =>
      this.#isCut ? Promise.reject(new Error('no quorum')) : scene.volumes.get(name)!
    this.#holders = new NodeHolders(
      {
        ...shared,
        logId: this.logId,
        isKnown: () => true,
        plugins: [startCopies(context as HolderContext)],
        events: { record: ({ reason }) => void scene.events.push(reason) },
        users: { evictionThresholds: [], isUsed: () => false, of: () => this.users, async kill() {}, retryMounts() {} },
        stored: { get, update: async (volume) => scene.store(volume) },
      },
      (name) => scene.volumes.get(name),
    )
    this.heal()
  }

  async stop(): Promise<void> {
    this.cut()
    await this.#holders?.stop()
    await this.#host?.mirrorProcess.stop()
  }

  /** The node reaches neither the other nodes nor the API. */
  cut(): void {
    this.#isCut = true
    this.scene.mesh.network.cut(this.name)
  }

  heal(): void {
    this.#isCut = false
    this.scene.mesh.network.heal(this.name)
    this.catchUp()
  }

  catchUp(): void {
    if (!this.#isCut) for (const name of this.scene.volumes.keys()) this.#holders?.changed(name)
  }

  image(volume = 'v'): Image {
    return this.images.get(volume)!
  }

  path(file: string, volume = 'v'): string {
    return join(this.image(volume).dataPath, file)
  }

  async snapshots(prefix: string, volume = 'v'): Promise<string[]> {
    return (await this.image(volume).snapshotNames()).filter((name) => name.startsWith(prefix))
  }

  /** The file's content in each snapshot whose name has this prefix. */
  async read(prefix: string, file: string, volume = 'v'): Promise<string[]> {
    const contents: string[] = []
    for (const name of await this.snapshots(prefix, volume)) {
      await using folder = await this.image(volume).openSnapshot(name)
      contents.push(await readFile(join(folder.path, file), 'latin1').catch(({ code }) => code))
    }
    return contents
  }

  async respond(volume?: string, verifies?: boolean): Promise<HolderReport[]> {
    if (this.#isCut) throw new Error('unreachable')
    return this.#holders!.reports(volume, verifies)
  }

  /** Runs `work` on the files of the stopped node, and starts it again. */
  async whileOff(work: () => unknown): Promise<void> {
    await this.stop()
    await switchOff(this.directory)
    await work()
    await this.start()
  }

  copyNow(to: string): Promise<void> {
    return this.#holders!.holders.get('v')!.hooks![0]!.copyNow!([to], new AbortController().signal)
  }

  async report(volume = 'v'): Promise<Partial<HolderReport>> {
    return (await this.#holders!.reports(volume))[0] ?? {}
  }

  untilPrimary(volume = 'v'): Promise<void> {
    return this.scene.until(`${this.name} is the primary`, () => this.#holders!.holders.get(volume)!.isPrimary)
  }

  /** Before this, `copyNow` may find that this node has no image yet, and then does not wait for it. */
  untilFirstCopy(volume = 'v'): Promise<void> {
    return this.scene.until(`${this.name} has a copy`, async () => (await this.report(volume)).newest !== undefined)
  }

  /** Waits until the newest version on this node has the file. */
  untilHas(file: string, content: string | Buffer, volume = 'v'): Promise<void> {
    let lacking: string | undefined
    const has = async () => {
      const { name } = (await readLedger(this.image(volume))).versions.at(-1)!
      if (name === lacking) return false
      const [found] = await this.read(name, file, volume)
      if (found !== 'EIO') lacking = name
      return found === Buffer.from(content).toString('latin1')
    }
    return this.scene.until(`${this.name} has ${file}`, () => has().catch(() => false))
  }

  /** They outlive a restart, and fail quickly if the peer is cut off. */
  #tunnels(): Tunnels {
    const { tunnels } = this.peers
    return {
      open: (peer, request) => tunnels.open(peer, request, this.scene.nodes.some((node) => node.#isCut) ? 200 : 5000),
      accept: (purpose, take) => {
        if (!this.#handlers.has(purpose)) tunnels.accept(purpose, (...args) => this.#handlers.get(purpose)!(...args))
        this.#handlers.set(purpose, take)
      },
    }
  }
}
