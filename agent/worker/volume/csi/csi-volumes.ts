import type { WorkQueue } from '../../../../api/client/informer.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import { uniqueVolumeName } from '../../../../api/object/attached-volume.ts'
import { csidrivers } from '../../../../api/schema/generated/resources.ts'
import type { CSIVolumeSource, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { CSIDriverSpec } from '../../../../api/schema/generated/types/storage-v1.ts'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import type { DriverOptions } from '../driver/driver-options.ts'
import { localObject } from '../driver/local-object.ts'
import { SetupError } from '../driver/setup-error.ts'
import type { VolumePath } from '../driver/volume-path.ts'
import { applyFsGroup } from '../filesystem/fs-group.ts'
import { isMounted } from '../filesystem/mount-point.ts'
import type { Attachments } from './attachments.ts'
import { type Driver, driverErrorMessage } from './driver.ts'
import { expandVolume, isExpandedOnOtherNode, isNodeResizePending } from './expansion.ts'
import { Mounter, type MountRequest } from './mounter.ts'
import type { NodeDrivers } from './node-drivers.ts'
import { type MountRecord, type MountRecords, noPodUid } from './records.ts'
import { inlineVolumeSpec, isBlock, lifecycleOf, nodeAppliesFsGroup, pathsOf, type VolumeSpec } from './volume-spec.ts'

export interface CsiDependencies extends DriverOptions {
  drivers: NodeDrivers
  records: MountRecords
  attachments: Attachments
}

interface Mounted {
  use: VolumeSpec
  record: MountRecord
  /** The PVC's size when this node last handled its expansion. */
  size: string | undefined
}

const keyOf = (uid: string, name: string) => `${uid}/${name}`

/** Mounts and unmounts the CSI volumes of this node's pods. */
export class CsiVolumes {
  readonly #parts: CsiDependencies
  readonly #mounter: Mounter
  /** Serializes driver calls per unique volume name. */
  readonly #turns = new KeyedMutex()
  readonly #mounted = new Map<string, Mounted>()
  /** Background work for mounted volumes, so that containers do not wait for a driver. */
  readonly #upkeep: WorkQueue

  constructor(parts: CsiDependencies) {
    this.#parts = parts
    this.#mounter = new Mounter(parts, parts.records)
    this.#upkeep = createWorkQueue({
      work: (key) => (key === noPodUid ? this.release(noPodUid) : this.#keepUp(key)),
      log: parts.log,
      concurrency: 8,
      baseDelayMs: 500,
      maxDelayMs: 120_000,
    })
  }

  stop(): Promise<void> {
    return this.#upkeep.stop()
  }

  get mounted(): VolumeSpec[] {
    return [...this.#mounted.values()].map(({ use }) => use)
  }

  mountInline(pod: Pod, name: string, source: CSIVolumeSource): Promise<VolumePath> {
    return this.mount(inlineVolumeSpec(pod, name, source))
  }

  /** Mounts the volume. Later calls expand it with its PVC, and republish it if the driver requires that. */
  async mount(use: VolumeSpec): Promise<VolumePath> {
    const key = keyOf(use.pod.metadata!.uid!, use.name)
    const path = this.#parts.kubelet.onHost(pathsOf(use).targetPath)
    try {
      if (!this.#mounted.has(key)) await this.#turns.run(uniqueVolumeName(use.source), () => this.#setUp(use, path))
    } catch (error) {
      if (!(error instanceof SetupError)) throw new Error(driverErrorMessage(error))
      // Publish the driver's volume limit so that the scheduler knows it before the next pod.
      if (error.kind === 'exhausted') await this.#parts.drivers.announce(use.source.driver)
      throw error
    }
    this.#mounted.get(key)!.use = use
    this.#upkeep.add(key)
    return { path, readOnly: use.readOnly, isBlock: isBlock(use), isRemote: true, csiDriver: use.source.driver }
  }

  /** Unstages volumes that deleted pods left staged. */
  unstageLeft(): void {
    if (this.#parts.records.of(noPodUid).length > 0) this.#upkeep.add(noPodUid)
  }

  /**
   * Throws until the driver has unpublished all volumes of the pod. As upstream, a failed unstage does not block the
   * pod.
   */
  async release(uid: string): Promise<void> {
    const { records, drivers, attachments } = this.#parts
    const unmountRecord = async (record: MountRecord) => {
      this.#mounted.delete(keyOf(uid, record.name))
      try {
        if (record.stagingPath ?? record.targetPath)
          await drivers.use(record.driver, (driver) => this.#mounter.unmount(record, driver))
      } catch (error) {
        if (record.targetPath === undefined && uid !== noPodUid) await records.set({ ...record, uid: noPodUid })
        else
          throw new SetupError(
            `UnmountVolume.TearDown failed for volume "${record.name}" : ${driverErrorMessage(error)}`,
          )
      }
      await records.remove(record)
    }
    const results = await Promise.allSettled(
      records.of(uid).map((one) => this.#turns.run(uniqueVolumeName(one), () => unmountRecord(one))),
    )
    if (uid !== noPodUid) this.unstageLeft()
    await attachments.report()
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  async #setUp(use: VolumeSpec, path: string): Promise<void> {
    const { records, drivers, attachments } = this.#parts
    const { name, source, pod, claim } = use
    const uid = pod.metadata!.uid!
    const fresh = { uid, name, driver: source.driver, volumeHandle: source.volumeHandle, isAttachable: false }
    const record: MountRecord = records.of(uid).find((one) => one.name === name) ?? fresh
    // A volume mounted before the agent restarted needs neither the driver nor quorum.
    if (!record.isReady || !isMounted(path)) {
      this.#requireFree(use)
      const settings = await this.#settingsOf(use)
      if (!(settings.volumeLifecycleModes ?? ['Persistent']).includes(lifecycleOf(use))) {
        throw new Error(
          `volume mode "${lifecycleOf(use)}" not supported by driver ${source.driver}: see volumeLifecycleModes of its CSIDriver`,
        )
      }
      await records.set(record, {
        isAttachable: claim !== undefined && settings.attachRequired !== false,
        isReady: undefined,
      })
      await drivers.use(source.driver, async (driver) => {
        if (record.isAttachable) await attachments.require(use, settings)
        const mounting = await this.#mounting(use, record, driver)
        await this.#mounter.stage(mounting)
        await this.#mounter.publish(mounting)
        const { fsGroup, fsGroupChangePolicy } = pod.spec!.securityContext ?? {}
        if (fsGroup !== undefined && nodeAppliesFsGroup(use, settings, driver))
          await applyFsGroup(path, fsGroup, fsGroupChangePolicy)
        // A failed expansion does not block the pod: the background queue retries and reports the error.
        if (claim && !use.readOnly && isNodeResizePending(claim))
          await expandVolume(this.#parts, use, driver).catch(() => {})
      })
      await records.set(record, { isReady: true })
    }
    this.#mounted.set(keyOf(uid, name), { use, record, size: claim?.status?.capacity?.storage })
  }

  /** The scheduler checks this too, but pods can bypass the scheduler. */
  #requireFree({ pod, source, volume }: VolumeSpec): void {
    if (!volume?.spec?.accessModes?.includes('ReadWriteOncePod')) return
    const isOthers = (one: MountRecord) =>
      one.uid !== pod.metadata!.uid &&
      one.targetPath !== undefined &&
      uniqueVolumeName(one) === uniqueVolumeName(source)
    if (this.#parts.records.all().some(isOthers))
      throw new Error('volume uses the ReadWriteOncePod access mode and is already in use by another pod')
  }

  async #keepUp(key: string): Promise<void> {
    const mounted = this.#mounted.get(key)
    if (mounted === undefined) return
    const { drivers, events, nodeName } = this.#parts
    const { use, record } = mounted
    const ask = async (reason: string, step: string, work: (driver: Driver) => Promise<void>) => {
      try {
        await this.#turns.run(
          uniqueVolumeName(record),
          async () => this.#mounted.has(key) && drivers.use(record.driver, work),
        )
      } catch (error) {
        const message = `MountVolume.${step} failed for volume "${use.name}" : ${driverErrorMessage(error)}`
        events.record({ object: use.pod, type: 'Warning', reason, message, component: 'kubelet', host: nodeName })
        throw error
      }
    }
    if ((await this.#settingsOf(use)).requiresRepublish) {
      await ask('FailedMount', 'SetUp', async (driver) =>
        this.#mounter.publish(await this.#mounting(use, record, driver)),
      )
    }
    const { claim, readOnly } = use
    if (!claim || readOnly || !(isNodeResizePending(claim) || isExpandedOnOtherNode(claim, mounted.size))) return
    await ask('VolumeResizeFailed', 'NodeExpandVolume', (driver) => expandVolume(this.#parts, use, driver))
    mounted.size = use.volume!.spec!.capacity!.storage
  }

  async #mounting(use: VolumeSpec, record: MountRecord, driver: Driver): Promise<MountRequest> {
    const publishContext = (await this.#parts.attachments.of(use))?.status?.attachmentMetadata ?? {}
    return { use, record, driver, publishContext, settings: await this.#settingsOf(use) }
  }

  async #settingsOf({ source }: VolumeSpec): Promise<CSIDriverSpec> {
    return (await localObject(this.#parts.client, csidrivers, source.driver))?.spec ?? {}
  }
}
