import type { ResourceClient } from '../../../../../api/client/client.ts'
import type { EventSink, EventType } from '../../../../../api/client/event/event-sink.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import { holdersOf, type ReplicatedVolume, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Need } from '../../../../worker/disk-space/policy.ts'
import type { ReplicatedUsers } from '../../../../worker/replicated-users.ts'
import type { VolumeUser } from '../../../../worker/volume-users.ts'
import { namedNodes } from '../decision/inventory.ts'
import type { Image, ImageRecord } from '../image/image.ts'
import { isSealed, roleOf, withDiskEpoch } from './decisions.ts'
import type { BlockLayer, HeldVolume, HolderContext, HolderPlugin, Role, VolumeHooks } from './plugin.ts'
import type { HolderReport } from './report.ts'

export interface HolderParts extends Pick<HolderContext, 'nodeName' | 'images' | 'reports' | 'log'> {
  stored: Pick<ResourceClient<ReplicatedVolume>, 'get' | 'update'>
  users: Omit<ReplicatedUsers, 'provide' | 'shutdown' | 'shares'>
  events: EventSink
  plugins: HolderPlugin[]
  /** Changes whenever the cluster's state may have gone back in time. */
  timeline?: string
  /** Changes whenever the cluster's state or this node's disk may have gone back in time. */
  logId?: string
  /** False once a person has given the node up. */
  isKnown(node: string): boolean
  isShuttingDown?(): boolean
  /** Whether this machine can serve a mirror, and the cluster's upgrade is confirmed. */
  canMirror?(): boolean
  possibleHolders?(): string[]
  suspension?: Pick<ReplicatedUsers['shutdown'], 'suspend' | 'resume'>
  /** As this node has published it. */
  freeBytes?(): number
  /** All Volumes of the cluster. */
  volumes?(): ReplicatedVolume[]
  /** See `DiskSpaceOwner.makeRoom`. */
  makeRoom?(need: Need): Promise<string | undefined>
}

const maxConflicts = 8
const answerMs = 3000

/** One volume on this node, as the reconciler's steps and the plug-ins see it. */
export abstract class HeldState implements HeldVolume {
  readonly name: string
  readonly log: Logger
  /** Exist while there is an image. */
  hooks: VolumeHooks[] | undefined
  /** The epoch for which this process has made `data` available. */
  servedEpoch: number | undefined
  /** The size to which this process has set the filesystem and its limit. */
  appliedBytes: number | undefined
  isMissing = false
  /** See start-check.ts. */
  isWaiting = false
  failedMounts = 0
  populating: AbortController | undefined
  readonly #mutex = new KeyedMutex()

  /** @param stored as the cluster has it, which may be behind this node's disk */
  constructor(
    readonly parts: HolderParts,
    public stored: ReplicatedVolume,
  ) {
    this.name = stored.metadata!.name!
    this.log = parts.log.child(this.name)
  }

  abstract wake(): void
  abstract ownReport(): Promise<HolderReport[]>
  abstract observe(volume: ReplicatedVolume): void

  get volume(): ReplicatedVolume {
    const status = withDiskEpoch(this.stored.status, this.parts.nodeName, this.record)
    return status ? { ...this.stored, status } : this.stored
  }

  get role(): Role {
    return roleOf(this.volume.status, this.parts.nodeName)
  }

  get record(): Readonly<ImageRecord> | undefined {
    return this.parts.images.get(this.name)?.record
  }

  /** Whether the Volume may be older than the image; see restored-cluster.ts. */
  get isRestored(): boolean {
    return this.record?.timeline !== undefined && this.record.timeline !== this.parts.timeline
  }

  get image(): Image {
    const image = this.parts.images.get(this.name)
    if (!image) throw new Error(`node ${this.parts.nodeName} has no image of ${this.name}`)
    return image
  }

  get layer(): BlockLayer | undefined {
    if (!this.record?.isLayered) return undefined
    const layer = this.hooks?.find((hooks) => hooks.layer)?.layer
    if (!layer) throw new Error('this node cannot mirror volumes; see `skein check`')
    return layer
  }

  get isPrimary(): boolean {
    const { epoch } = this.volume.status
    return this.role === 'primary' && this.servedEpoch === epoch && this.record?.epoch === epoch
  }

  get seal(): string | undefined {
    const { record } = this
    return record && this.role === 'primary' && isSealed(this.volume.status, record) ? record.sealedAt : undefined
  }

  get otherHolders(): string[] {
    return holdersOf(this.volume.status).filter((node) => node !== this.parts.nodeName)
  }

  async update(change: Parameters<HeldVolume['update']>[0]): Promise<ReplicatedVolume> {
    for (let conflicts = 0; ; conflicts++) {
      try {
        const read = await this.parts.stored.get(this.name)
        const status = change(structuredClone(read.status), read)
        const result = status ? await this.parts.stored.update({ ...read, status }) : read
        this.observe(result)
        return result
      } catch (error) {
        if (!isReason(error, 'Conflict') || conflicts === maxConflicts) throw error
      }
    }
  }

  users(): VolumeUser[] {
    return this.parts.users.of(this.name)
  }

  killUsers(): Promise<void> {
    return this.parts.users.kill(this.name, `Pod was killed because this node may no longer write volume ${this.name}.`)
  }

  exclusively<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run('run', work)
  }

  event(type: EventType, reason: string, message: string): void {
    const object = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: this.stored.spec.claim }
    this.parts.events.record({ object, type, reason, message, component: volumeDriver, host: this.parts.nodeName })
  }

  /** The reports of the other holders that answer in time. */
  async askOthers(verifies = false): Promise<HolderReport[]> {
    return (await this.#ask(this.otherHolders, verifies)).reports
  }

  /** Also asks former holders and these nodes, and tells silence from having no image. */
  hearOthers(more: readonly string[]): Promise<{ reports: HolderReport[]; silent: string[] }> {
    const nodes = new Set([...namedNodes(this.volume.status), ...more])
    return this.#ask([...nodes].filter((node) => node !== this.parts.nodeName))
  }

  async #ask(nodes: string[], verifies = false): Promise<{ reports: HolderReport[]; silent: string[] }> {
    const ask = (node: string) =>
      within(answerMs, this.parts.reports.ask(node, this.name, verifies), () => new Error('late'))
    const answers = await Promise.all(nodes.map((node) => ask(node).catch(() => undefined)))
    return { reports: answers.flatMap((answer) => answer ?? []), silent: nodes.filter((_, index) => !answers[index]) }
  }

  /** Stops a former primary's pods. It does not wait for the reconciler, which may be blocked by a frozen mirror. */
  depose(): Promise<void> {
    return this.#mutex.run('depose', async () => {
      if (this.role === 'primary') return
      this.servedEpoch = undefined
      // Also before the image is mounted, because the mount itself may be waiting for the mirror.
      if (this.hooks) await this.layer?.abort()
      await this.killUsers()
    })
  }

  async unmount(): Promise<void> {
    this.servedEpoch = this.appliedBytes = undefined
    if (!this.image.isMounted) return
    for (const hooks of this.hooks ?? []) await hooks.release?.()
    await this.image.unmount()
  }

  startHooks(): void {
    if (this.record) this.hooks ??= this.parts.plugins.map((plugin) => plugin.hold(this))
  }

  async stopHooks(): Promise<void> {
    const { hooks = [] } = this
    this.hooks = undefined
    await Promise.all(hooks.map((one) => one.stop?.()))
  }

  async giveUp(how: 'remove' | 'setAside'): Promise<void> {
    if (this.parts.users.isUsed(this.name)) throw new Error('a pod on this node still uses the volume; delete the pod')
    this.startHooks()
    const { layer } = this
    // The peer is purged at the same time. That would freeze the hooks and the unmount for ever, since nothing fences any more.
    if (this.record && this.image.isMounted && this.stored.status.purged) await layer?.abort()
    await this.stopHooks()
    if (this.record) await this.unmount()
    await layer?.down()
    await this.parts.images[how](this.name)
    this.log.info(how === 'remove' ? 'the image was deleted' : 'the image was kept as an orphan')
  }
}
