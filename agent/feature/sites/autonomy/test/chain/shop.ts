/** A shop with one protected database, as its owner would set it up. */
import type { Client as ApiClient } from '../../../../../../api/client/client.ts'
import { SiteSwitch } from '../../../../../../api/client/site-switch.ts'
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { boundSiteLabel, siteLabel } from '../../../../../../api/object/site.ts'
import { sites } from '../../../../../../api/object/site-kind.ts'
import {
  acceptsLoss,
  modeOf,
  protectedClassName,
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  type VolumeMode,
  volumeSupportAnnotation,
} from '../../../../../../api/object/volume-kind.ts'
import * as refs from '../../../../../../api/schema/generated/resources.ts'
import { clockError } from '../../../../../control/object/failover-timing.ts'
import { fenceMarkOf, fencePrefix } from '../../../../../control/object/fencing.ts'
import { withSiteVolumes } from '../../../../../control/volume-state/client.ts'
import { PodGates } from '../../../../../framework/state/pod-gates.ts'
import { builtInClasses } from '../../../../data/volumes/control/classes.ts'
import { volumeCrd } from '../../../../data/volumes/control/crd.ts'
import type { HolderReports } from '../../../../data/volumes/holder/report.ts'
import type { FenceRecord } from '../../../fencing/protocol/records.ts'
import { siteCrd } from '../../../sites/crd.ts'
import { deploymentOf, namespace, onMain } from '../simulator/objects.ts'
import type { Site, World } from '../simulator/world.ts'
import { Client, writeEveryMs } from './client.ts'
import { startFeatures } from './features.ts'
import { MirrorProcess } from './mirrors.ts'
import { Server } from './server.ts'
import { witnessAddress } from './witness.ts'

export interface Shape {
  /** `mirrored` is a protected volume, and `copied` has a class with `failover: auto`. Without a mode, the pod has no volume. */
  mode: VolumeMode | undefined
  kind: 'StatefulSet' | 'Deployment'
  /** `none` is a site of one server. */
  thirdVote: 'cluster' | 'witness' | 'router' | 'third server' | 'none'
  hasClockErrors?: boolean
  /** The guards' port is closed from the start, so the servers stay in the mode `switching`. */
  lease?: 'arp' | undefined
  /** The number of servers, if it is more than `thirdVote` needs. */
  size?: number | undefined
}

const classes = [
  ...builtInClasses,
  {
    ...builtInClasses[0]!,
    metadata: { name: 'lossy' },
    parameters: { mode: 'copied', every: '10s', failover: 'auto' },
  },
]
const sizes = { none: 1, cluster: 2, witness: 2, router: 2, 'third server': 3 }

export class Shop {
  readonly site: Site
  readonly servers: Server[]
  readonly office: Server
  readonly client = new Client(this)
  holders!: HolderReports
  isWitnessOn = true

  constructor(
    readonly world: World,
    readonly shape: Shape,
  ) {
    const { random } = world
    this.office = world.addSite('office', 1, 0, Server).hosts[0] as Server
    this.site = world.addSite('shop', shape.size ?? sizes[shape.thirdVote], random.pick([5, 40, 300]), Server)
    this.servers = this.site.hosts as Server[]
    if (shape.lease === 'arp') for (const server of this.servers) server.isGuardPortClosed = true
    if (shape.hasClockErrors)
      for (const server of this.servers) server.clockRate += random.pick([-clockError, 0, clockError])
  }

  /** As main has it. */
  get volume(): ReplicatedVolume | undefined {
    return onMain(this.world, replicatedVolumes)[0]
  }

  /** At head office. It reads and writes a Volume's status wherever that is decided. */
  get admin(): ApiClient {
    return withSiteVolumes(this.world.api.client('admin'), this.world.bound!.siteLogs)
  }

  get workloads(): ResourceRef<KubernetesObject> {
    return this.shape.kind === 'Deployment' ? refs.deployments : refs.statefulsets
  }

  get primary(): Server {
    return this.client.writer!
  }

  get standby(): Server {
    return this.primary.others.find(({ images }) => images.size > 0)!
  }

  get isGuarded(): boolean {
    return this.shape.kind === 'StatefulSet' || this.shape.mode === 'copied'
  }

  get maxLossSeconds(): number {
    const { spec } = this.volume!
    return acceptsLoss(spec) ? spec.policy.maxLossSeconds : 0
  }

  /** Another server's copy of the log may still have a fence that this server has lifted. */
  isFenced({ name, others, liftedFences, guard }: Server): boolean {
    return others.some(({ siteLogs }) => {
      const fence = siteLogs?.own?.records.get<FenceRecord>(fencePrefix + name)?.value
      return (fence?.isComplete || (fence?.leaseEnded && !guard.isHung)) && !liftedFences.has(fence.id)
    })
  }

  wait(fromSeconds: number, toSeconds = fromSeconds): Promise<void> {
    return this.world.wait(fromSeconds * 1000, toSeconds * 1000)
  }

  /** Resolves with whether the condition came true in time. */
  async until(withinSeconds: number, holds: () => unknown): Promise<boolean> {
    for (let seconds = 0; seconds < withinSeconds && !holds(); seconds++) await this.wait(1)
    return Boolean(holds())
  }

  setLine(isUp: boolean): void {
    this.world.setLine(this.site, isUp)
  }

  reconnect(): void {
    for (const server of this.servers) {
      server.drops.clear()
      server.guard.port.release()
      server.isArpFiltered = false
      server.hasCable = true
      server.mirror.isPortBlocked = false
    }
    this.world.changed('network repaired', this.site.name)
  }

  setArbiter(isUp: boolean): void {
    if (this.shape.thirdVote !== 'witness') return void this.setLine(isUp)
    this.isWitnessOn = isUp
    this.world.note(isUp ? 'witness on' : 'witness off', this.site.name)
  }

  /** Starts the cluster. The namespace is not bound yet. */
  async start(): Promise<void> {
    const { world, office, shape } = this
    const { api: localApi, main: store } = world
    const admin = localApi.client('admin')
    for (const crd of [volumeCrd, siteCrd])
      await admin.resource(refs.customresourcedefinitions).create(structuredClone(crd))
    const parts = {
      localApi,
      store,
      siteSwitch: new SiteSwitch(localApi.client),
      podGates: new PodGates(),
      log: office.log,
    }
    const features = await office.spawn().run(() => startFeatures(office, parts))
    this.holders = features.holders
    world.bound = features
    await world.electLeader()
    await this.wait(0.5)
    const spec = { witness: { witness: witnessAddress }, router: { tieBreaker: 'router' as const } }[
      shape.thirdVote as string
    ]
    await admin.resource(sites).create({ metadata: { name: 'shop' }, spec: spec ?? {} })
    for (const { name, number } of this.servers) {
      const annotations = {
        [volumeSupportAnnotation]: JSON.stringify({ modes: ['copied', 'mirrored'], freeBytes: 1e11 }),
        'skein.local/site-assignment': JSON.stringify({ router: 'shop' }),
      }
      const status = {
        addresses: [{ type: 'InternalIP', address: `192.168.2.${number}` }],
        images: [{ names: ['docker.io/library/first:latest'] }],
      }
      await admin.resource(refs.nodes).patch(name, { metadata: { annotations } }, { type: 'merge' })
      await admin.resource(refs.nodes).patch(name, { status }, { type: 'merge' }, 'status')
    }
    for (const server of this.servers) {
      server.stored = store.revision
      server.start()
    }
    setInterval(() => this.#tick(), writeEveryMs)
  }

  bind(): Promise<void> {
    return this.#labelNamespace('shop')
  }

  /** Waits until the volume has returned to main. */
  async unbind(): Promise<void> {
    await this.#labelNamespace(null)
    await this.wait(20)
  }

  async #labelNamespace(site: string | null): Promise<void> {
    const labels = { [siteLabel]: site, [boundSiteLabel]: site }
    await this.world.api
      .client('admin')
      .resource(refs.namespaces)
      .patch(namespace, { metadata: { labels } }, { type: 'merge' })
  }

  async deploy(storageClassName = this.shape.mode === 'copied' ? 'lossy' : protectedClassName): Promise<void> {
    const admin = this.world.api.client('admin')
    await this.bind()
    await admin
      .resource(refs.storageclasses)
      .create(structuredClone(classes.find(({ metadata }) => metadata?.name === storageClassName)!))
    await admin.resource(refs.persistentvolumeclaims, namespace).create({
      metadata: { name: 'data' },
      spec: {
        storageClassName,
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
      },
    })
    await this.createWorkload()
    await this.#untilProtected()
  }

  async createWorkload(): Promise<void> {
    const admin = this.world.api.client('admin')
    const db = deploymentOf({ name: 'db', replicas: 1, site: 'shop', strategy: { type: 'Recreate' } })
    const { selector, template } = db.spec!
    template.spec!.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    if (this.shape.kind === 'Deployment') await admin.resource(refs.deployments).create(db)
    else await admin.resource(refs.statefulsets).create({ metadata: db.metadata, spec: { selector, template } })
  }

  /** Ends all faults, and waits until the database is protected again. */
  async heal(): Promise<void> {
    this.isWitnessOn = true
    this.reconnect()
    for (const server of this.servers) {
      server.guard.repair()
      server.mirror.hasFuse = true
      server.setStalled(false)
      server.start()
    }
    this.setLine(true)
    await this.#untilProtected()
  }

  /** For several checks in a row, because a fault that has ended can still have effects. */
  async #untilProtected(): Promise<void> {
    let checks = 0
    await this.world.eventually('protected after all faults', 900_000, () => {
      const problem = this.#problem()
      checks = problem ? 0 : checks + 1
      return checks > 5 ? undefined : (problem ?? 'it does not last')
    })
  }

  #problem(): string | undefined {
    const { volume, servers, client } = this
    if (!client.isServed) return 'the client is not served'
    if (!volume || !siteOwnerOf(volume) || volume.status.primary !== this.primary.name)
      return 'main has an outdated Volume'
    if (modeOf(volume) !== this.shape.mode) return `the volume is ${modeOf(volume)}`
    const hasReplica = volume.status.mirror
      ? volume.status.mirror.state === 'current'
      : this.standby?.images.list()[0]?.newest?.version.epoch === volume.status.epoch
    if (volume.status.mirror && this.primary.mirror.status?.link !== 'in-sync') return 'the mirror is not in sync'
    if (volume.status.mirror && this.standby.mirror.volume?.report().mirror?.hasWaived) return 'the failover is waived'
    if (!hasReplica || volume.status.handover) return 'the volume has no replica'
    if (
      servers.some(
        ({ siteLogs }) =>
          !siteLogs?.own?.status.leader || siteLogs.own.status.voters.length < Math.min(3, servers.length),
      )
    )
      return 'a server has no vote'
    if (!servers.some((server) => server.isGuardPortClosed) && servers.some((server) => !server.usesGrants))
      return 'a lease still relies on ARP'
    if (onMain(this.world, refs.nodes).some(fenceMarkOf)) return 'a Node is marked as fenced'
    // A holder that learns of another primary kills its pods, and a Deployment leaves them as Failed.
    return this.world.containers.unrest({ allowsFailedPods: true })
  }

  #tick(): void {
    const { servers, world, client } = this
    for (const { mirror } of servers) mirror.tick()
    MirrorProcess.advance(servers)
    const alone = servers.filter(({ name, siteLogs }) => siteLogs?.own?.status.voters.join() === name)
    if (alone.length > 1 && !client.allowsTwoWriters) world.fail('one site log', 'two servers have the only vote')
    client.write()
  }
}
