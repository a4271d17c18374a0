/** One node's part in shared volumes: its rules, its file servers and its clients. See DESIGN.md. */
import type { Client } from '../../../../../api/client/client.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import { type ReplicatedVolume, volumeSupportAnnotation } from '../../../../../api/object/volume-kind.ts'
import { nodes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { isDeleting, keyOf, nameOf } from '../../../../control/object/meta.ts'
import { isReady } from '../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { formatAddress } from '../../../../network/address/address.ts'
import { peerOf } from '../../../../network/inter-node/peer.ts'
import { NftProgram, packedNft } from '../../../../network/nftables/nft-program.ts'
import { servedVolumeOf } from '../../../../worker/model/static-pod.ts'
import { SetupError } from '../../../../worker/volume/driver/setup-error.ts'
import type { VolumeUsage } from '../../../../worker/volume/driver/volume-path.ts'
import type { ShareProvider } from '../../../../worker/volume/share-mounts.ts'
import { conversionRefusal } from '../decision/conversion-fence.ts'
import { usageOf } from '../decision/holder-report.ts'
import { fileServerMountOptions, fileServerPath } from '../file-server/container.ts'
import type { HolderContext, HolderPlugin, VolumeHooks } from '../holder/plugin.ts'
import { ShareClients } from './clients.ts'
import { ShareRouter } from './router.ts'
import type { Routing } from './rules.ts'
import { isServedBy, portOf, serverPod } from './server-pod.ts'
import { shareNotServed } from './warnings.ts'

const usageMs = 2000
const serverStartMs = 90_000

export interface ShareSources {
  client: Client
  volumes(): ReplicatedVolume[]
  isShuttingDown(): boolean
}

export class NodeShares implements HolderPlugin, ShareProvider {
  readonly clients: ShareClients
  /** Both start with the cluster's first shared volume. */
  #router: ShareRouter | undefined
  #nodes: Informer<Node> | undefined
  #routing: Routing | undefined
  #error: string | undefined
  /** By volume: when its server was last seen ready, or first wanted. */
  #servedAtMs = new Map<string, number>()
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#reconcile(),
    failed: ({ message }) => {
      this.#error = message
    },
    retry: { firstMs: 1000, maxMs: 30_000 },
  })

  constructor(
    private readonly context: HolderContext,
    private readonly sources: ShareSources,
  ) {
    this.clients = new ShareClients(context, (name) => this.#volume(name), sources.isShuttingDown)
  }

  wake(): void {
    this.#reconciler.wake()
  }

  hold(): VolumeHooks {
    return { reconcile: () => this.wake() }
  }

  isShared(name: string): boolean {
    return this.context.volume(name)?.spec.share !== undefined
  }

  async sourceOf(name: string): ReturnType<ShareProvider['sourceOf']> {
    const volume = this.#volume(name)
    if (!volume?.spec.share) throw new Error(`volume ${name} is not shared`)
    const refusal = conversionRefusal(volume.status, volume.spec.claim)
    if (refusal) throw new SetupError(`volume ${name} cannot be mounted: ${refusal}`, 'waiting')
    const isRouted = (): boolean => this.#routing?.routes.some(({ port }) => port === portOf(volume)) === true
    if (!isRouted()) await this.#reconciler.runNow()
    if (!isRouted()) throw new Error(this.#error ?? 'this node has no route to its file server yet')
    const server = this.#routing!.own
    const transport = [`proto=${server.includes(':') ? 'tcp6' : 'tcp'}`, `port=${portOf(volume)}`]
    return { server, path: fileServerPath(name), options: [...fileServerMountOptions, ...transport] }
  }

  async usageOf(name: string): Promise<VolumeUsage | undefined> {
    const asked = this.context.reports.ask(this.#volume(name)?.status.primary ?? '', name)
    // A primary that is away has no usage to show.
    const [report] = await within(usageMs, asked, () => new Error('late')).catch(() => [])
    return usageOf(report)
  }

  runningClients(name: string): Pod[] {
    const claim = this.#volume(name)?.spec.claim
    const all = claim ? (this.context.node.localApi.registry.view().list(pods, claim.namespace) as Pod[]) : []
    return all.filter(
      (pod) => pod.status?.phase === 'Running' && !isDeleting(pod) && claimNamesOf(pod).includes(claim!.name),
    )
  }

  mounted(): void {
    this.wake()
  }

  get warnings(): Warning[] {
    const running = this.context.node.replicatedUsers.shutdown.pods()
    return [...this.#servedAtMs].flatMap(([name, servedAtMs]) => {
      const [volume, server] = [this.#volume(name), running.find((pod) => servedVolumeOf(pod) === name)]
      if (server && isReady(server)) this.#servedAtMs.set(name, performance.now())
      else if (volume && performance.now() - servedAtMs > serverStartMs && this.context.held(name)?.isPrimary)
        return shareNotServed(`${volume.spec.claim.namespace}/${volume.spec.claim.name}`, this.#obstacle(name, server))
      return []
    })
  }

  async stop(): Promise<void> {
    this.clients.stop()
    this.#nodes?.stop()
    await Promise.all([this.#reconciler.stop(), this.#router?.stop()])
  }

  #obstacle(name: string, server: Pod | undefined): string {
    const [direct] = this.#directUsers(name)
    if (direct) return `the pod ${keyOf(direct)} began before the volume was shared: delete that pod`
    if (!this.context.node.replicatedUsers.fileServers) return 'this node has an external container runtime'
    return this.#error ?? `see kubectl describe pod -n kube-system ${server ? nameOf(server) : `share-${name}`}`
  }

  /** A forced promotion may be known only to the holder. */
  #volume(name: string): ReplicatedVolume | undefined {
    return this.context.held(name)?.volume ?? this.context.volume(name)
  }

  #directUsers(name: string): Pod[] {
    return (this.context.held(name)?.users() ?? []).map(({ pod }) => pod).filter((pod) => !servedVolumeOf(pod))
  }

  async #reconcile(): Promise<void> {
    const { nodeName, node } = this.context
    const shared = this.sources
      .volumes()
      .filter(({ spec, status }) => spec.share && !status.trashedAt && !status.purged)
      .map((volume) => this.#volume(nameOf(volume)) ?? volume)
    const own = shared.filter((volume) => isServedBy(volume, nodeName))
    this.#servedAtMs = new Map(own.map(nameOf).map((name) => [name, this.#servedAtMs.get(name) ?? performance.now()]))
    const served = own.filter((one) => this.context.held(nameOf(one)) && this.#directUsers(nameOf(one)).length === 0)
    const { fileServers } = node.replicatedUsers
    // A server stops whatever happens to the rules, but starts only behind them.
    fileServers?.setBuiltIn(fileServers.builtIn.filter((pod) => served.map(nameOf).includes(servedVolumeOf(pod)!)))
    if (shared.length === 0 && !this.#router) return
    const address = await this.#route(shared)
    node.networkAccess.admit(
      'shares',
      own.map((one) => ({ destination: address, protocol: 'tcp', port: portOf(one) })),
    )
    const place = { nodeName, address, now: timestamp(Date.now()) }
    const podOf = (one: ReplicatedVolume): Pod[] => {
      const held = this.context.held(nameOf(one))
      return held ? [serverPod(one, { ...place, dataPath: held.image.dataPath })] : []
    }
    fileServers?.setBuiltIn(served.flatMap(podOf))
    this.#error = undefined
    this.clients.check()
  }

  /** Returns this node's address. */
  async #route(shared: ReplicatedVolume[]): Promise<string> {
    const { nodeName, node, log } = this.context
    if (!this.#nodes) {
      this.#nodes = createInformer(this.sources.client, nodes, { log })
      this.#nodes.addHandler({ added: () => this.wake(), updated: () => this.wake(), deleted: () => this.wake() })
    }
    const known = node.localApi.registry.view().list(nodes) as Node[]
    const addressOf = (one: Node | undefined): string | undefined => {
      const peer = one && peerOf(one)
      return peer && formatAddress(peer.nodeAddress)
    }
    const named = (name: string): string | undefined => addressOf(known.find((one) => nameOf(one) === name))
    const own = named(nodeName) ?? this.#routing?.own
    if (!own) throw new Error('this node has no address in the cluster yet')
    const routing: Routing = {
      own,
      nodes: known.flatMap((one) => (one.metadata?.annotations?.[volumeSupportAnnotation] && addressOf(one)) || []),
      routes: shared.map((one) => ({ port: portOf(one), server: named(one.status.primary) })),
    }
    this.#router ??= new ShareRouter(new NftProgram(node.payload && packedNft(node.payload)), log)
    if (!(await this.#router.set(routing)))
      throw new Error(this.#router.error ?? 'the firewall rules are being written')
    this.#routing = routing
    return own
  }
}
