import type { Client } from '../../../../../api/client/client.ts'
import { rebindClaim } from '../../../../../api/kind/persistent-volume-source.ts'
import { ignoreAlreadyExists, ignoreNotFound, isReason } from '../../../../../api/object/api-error.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  type VolumeConversion,
} from '../../../../../api/object/volume-kind.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { conversionOf } from '../decision/conversion-fence.ts'
import type { HeldVolume, HolderContext } from '../holder/plugin.ts'
import type { Fills, ReportProgress } from '../source/fill/fills.ts'
import { Conversion } from './conversion.ts'
import { cancelled, successorPv, withStage } from './decisions.ts'
import { stopPods } from './pods.ts'

/** By the name of a btrfs volume: ends its conversion's copy, which keeps its filesystem open. */
export type Readers = Map<string, () => Promise<void>>

const patienceMs = 5 * 60_000
const moved = 'the volume has moved, or its server has stopped it: run the command again'

/** A restored cluster must not start pods on the old data. */
export async function noteConversion({ image, volume: { status } }: HeldVolume): Promise<void> {
  if (status.conversion?.stage === 'done') await image.note({ notes: { conversion: status.conversion } })
}

/**
 * Moves the data of a btrfs volume into a new Volume on its primary, and binds the PVC to that. The fence is in the old
 * Volume's status, so its last stage and a failover exclude each other.
 */
export class BtrfsConversion extends Conversion {
  /** The old volume's epoch when the copy began. */
  #epoch = 0

  constructor(
    context: HolderContext,
    held: HeldVolume,
    client: Client,
    fills: Fills,
    private readonly oldName: string,
    private readonly readers: Readers,
  ) {
    super(context, held, client, fills)
  }

  /** Runs on all holders of the new volume, so that it does not depend on the primary. */
  async finish(): Promise<void> {
    const { held, context, client } = this
    const seen = context.volume(this.oldName)
    const isOpen = seen?.spec.claim.uid && conversionOf(seen.status, seen.spec.claim)?.to === held.name
    if (
      !held.volume.status.populated ||
      !(isOpen || (held.volume.status.provisioning && !held.volume.status.trashedAt))
    )
      return
    const volume = await client.resource(replicatedVolumes).get(held.name)
    if (volume.status.trashedAt) return this.removeFence()
    const old = await this.#changeOld((old) => {
      const { conversion } = old.status
      const status = conversion?.to === held.name && withStage(old.status, { ...conversion, stage: 'done' })
      return status ? { ...old, status } : undefined
    })
    const { conversion } = old?.status ?? {}
    if (conversion?.to === held.name && conversion.stage === 'done')
      return this.#switchClaim(volume, conversion.claimUid)
    await this.removeFence()
    this.reportFailure(moved)
    // After a restore of the cluster, this may be the only volume with the newest data, so it goes to the trash.
    const isRestored =
      context.images.get(this.oldName)?.record.notes?.conversion !== undefined || !context.held(this.oldName)
    await held.update((state) =>
      state.provisioning ? { ...cancelled(state, Date.now()), purged: !isRestored } : undefined,
    )
  }

  protected override get owner(): HeldVolume {
    return this.context.held(this.oldName) ?? this.held
  }

  protected async copyInto(directory: string, progress: ReportProgress, stopped: AbortSignal): Promise<void> {
    const { context, oldName, readers } = this
    const isElsewhere = () => context.volume(oldName)?.status.primary !== context.nodeName
    await waitFor('the old volume', () => context.held(oldName)?.isPrimary || isElsewhere(), progress, stopped)
    const old = context.held(oldName)
    if (!old?.isPrimary) throw new Error(moved)
    this.#epoch = old.volume.status.epoch
    const released = new AbortController()
    const copying = this.copyTree(old.image.dataPath, directory, progress, AbortSignal.any([stopped, released.signal]))
    readers.set(oldName, async () => {
      released.abort(new Error(moved))
      await Promise.allSettled([copying])
    })
    await copying.finally(() => readers.delete(oldName))
  }

  /** A volume that can fail over now must be able to do so from its first write on ext4. */
  protected override async awaitReadiness(progress: ReportProgress, signal: AbortSignal): Promise<void> {
    const isMirrored = ({ volume }: HeldVolume) => volume.status.mirror?.state === 'current'
    await waitFor("the new volume's mirror", () => isMirrored(this.held) || !isMirrored(this.owner), progress, signal)
    await super.awaitReadiness(progress, signal)
  }

  protected async stopWriters(signal: AbortSignal): Promise<void> {
    const old = this.owner
    const enter = async (stage: VolumeConversion['stage']): Promise<void> => {
      await old.update((state, { spec }) => {
        const next = withStage(state, { to: this.held.name, stage, epoch: this.#epoch, claimUid: spec.claim.uid })
        if (!next) throw new Error(moved)
        return next
      })
    }
    await enter('stopping')
    await stopPods(this.client, old, signal, () => enter('stopped'))
  }

  protected async removeFence(): Promise<void> {
    await this.#changeOld(({ status: { conversion, ...status }, ...old }) =>
      conversion?.to === this.held.name && conversion.stage !== 'done' ? { ...old, status } : undefined,
    )
  }

  /** The old PV is released like that of a deleted PVC, which moves its volume to the trash. */
  async #switchClaim(volume: ReplicatedVolume, claimUid: string): Promise<void> {
    const { client, context, held, oldName } = this
    const { namespace, name } = volume.spec.claim
    const pvs = client.resource(persistentvolumes)
    const claim = await client.resource(persistentvolumeclaims, namespace).get(name).catch(ignoreNotFound)
    if (claim?.metadata?.uid !== claimUid) return
    const changePv = (spec: object) => pvs.patch(oldName, { spec }, { type: 'merge' }).catch(ignoreNotFound)
    if (claim.spec?.volumeName === oldName) {
      // Another holder may have done the same.
      await pvs.create(successorPv(await pvs.get(oldName), volume)).catch(ignoreAlreadyExists)
      await changePv({ persistentVolumeReclaimPolicy: 'Delete' })
      const rebound = { ...claim, spec: { ...claim.spec, volumeName: held.name } }
      await rebindClaim(context.node.localApi.registry, 'system:skein:volume-sources', rebound).catch(async (error) => {
        const now = await client.resource(persistentvolumeclaims, namespace).get(name)
        if (now.spec?.volumeName !== held.name) throw error
      })
      if (held.role === 'primary') this.owner.event('Normal', 'Converted', 'The volume now has an ext4 filesystem')
    }
    context.node.volumeUsers.retryMounts(namespace, name)
    await changePv({ claimRef: { uid: 'converted' } })
    // Without the UID, nothing mistakes it for the PVC's current data.
    await this.#changeOld((old) =>
      old.spec.claim.uid === claimUid
        ? { ...old, spec: { ...old.spec, claim: { namespace, name, uid: '' } } }
        : undefined,
    )
  }

  /** `change` returns undefined to write nothing. This node need not hold the old volume. */
  async #changeOld(
    change: (old: ReplicatedVolume) => ReplicatedVolume | undefined,
  ): Promise<ReplicatedVolume | undefined> {
    const volumes = this.client.resource(replicatedVolumes)
    for (let conflicts = 0; ; conflicts++) {
      const old = await volumes.get(this.oldName).catch(ignoreNotFound)
      const changed = old && change(old)
      try {
        return changed ? await volumes.update(changed) : old
      } catch (error) {
        if (!isReason(error, 'Conflict') || conflicts === 8) throw error
      }
    }
  }
}

async function waitFor(
  what: string,
  isReady: () => boolean,
  progress: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  for (const deadlineMs = performance.now() + patienceMs; !isReady(); signal.throwIfAborted()) {
    if (performance.now() > deadlineMs) throw new Error(`${what} is not ready: see skein health`)
    progress(`waiting for ${what}`)
    await Bun.sleep(200)
  }
}
