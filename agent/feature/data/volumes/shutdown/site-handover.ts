/** The steps of a shutdown that change Volumes. They need no controller, and in a protected namespace only the site's log. */
import { isReason } from '../../../../../api/object/api-error.ts'
import {
  modeOf,
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import { keyOf, nameOf, uidOf } from '../../../../control/object/meta.ts'
import { proposalFor, recordKeyOf } from '../../../../control/volume-state/ownership.ts'
import { type RecordChange, StoreError } from '../../../../framework/state/site-logs.ts'
import { announceShutdown, completeHandover } from '../decision/handover.ts'
import type { HolderContext } from '../holder/plugin.ts'
import { type Group, usesAny } from './plan.ts'
import { type ShutdownSteps, until } from './sequence.ts'

type Steps = Pick<ShutdownSteps, 'announce' | 'untilFlushed' | 'complete' | 'deletePods'>
type OwnLog = NonNullable<HolderContext['node']['siteLogs']['own']>
type Change = (volume: ReplicatedVolume) => VolumeState | undefined

export function siteHandover(context: HolderContext, bootId: string, occasion = 'before a shutdown'): Steps {
  const { siteLogs, replicatedUsers: users } = context.node
  const current = ({ volumes }: Group): ReplicatedVolume[] =>
    volumes.map((planned) => {
      const volume = context.volume(nameOf(planned))
      if (volume?.status.epoch !== planned.status.epoch) throw new Error(`${nameOf(planned)} has a new epoch`)
      return volume
    })
  /** Repeats the commit until the log accepts it. */
  const commit = (changesFor: (own: OwnLog) => RecordChange[] | Promise<RecordChange[]>, signal: AbortSignal) =>
    until(async () => {
      const { own } = siteLogs
      if (!own) throw new Error('the site has no log')
      try {
        const changes = await changesFor(own)
        if (changes.length > 0) await siteLogs.of(own.status.site)!.commit(changes)
        return true
      } catch (error) {
        if (error instanceof StoreError) return false
        throw error
      }
    }, signal)
  /** The cluster's store changes one volume at a time. If only some have moved, a failover completes the others without loss. */
  const updateInStore = async (group: Group, change: Change, signal: AbortSignal): Promise<void> => {
    const stored = context.node.localApi.client('system:skein:volume-holder').resource(replicatedVolumes)
    for (const planned of group.volumes)
      await until(async () => {
        const volume = await stored.get(nameOf(planned))
        const status = volume.status.epoch === planned.status.epoch && change(volume)
        if (!status) throw new Error(`${nameOf(volume)} can no longer be handed over`)
        signal.throwIfAborted()
        try {
          await stored.update({ ...volume, status })
          return true
        } catch (error) {
          if (isReason(error, 'Conflict')) return false
          throw error
        }
      }, signal)
  }
  const update = (group: Group, change: Change, signal: AbortSignal) =>
    (group.volumes.some(siteOwnerOf) ? updateInLog : updateInStore)(group, change, signal)
  /** Changes all volumes or none. */
  const updateInLog = (group: Group, change: Change, signal: AbortSignal) =>
    commit(async (own) => {
      await own.barrier()
      return current(group).flatMap((volume) => {
        const status = change(volume)
        const proposal = status && proposalFor({ ...volume, status }, own.records.get(recordKeyOf(volume)), [])
        if (!Array.isArray(proposal)) throw new Error(`${nameOf(volume)} can no longer be handed over`)
        return proposal
      })
    }, signal)
  return {
    announce: (group, to, signal) =>
      update(group, (volume) => announceShutdown(volume.status, modeOf(volume), to, bootId), signal),
    untilFlushed: (group, signal) =>
      until(() => {
        const states = current(group).map(({ status }) => status)
        if (states.some(({ mirror }) => mirror?.state === 'outdated')) throw new Error('the mirror is outdated')
        return states.every(({ handover }) => handover?.flushed)
      }, signal),
    async complete(group, signal) {
      const to = current(group)[0]!.status.handover?.to
      // The scheduler may have requested this node, which would bring the volume back.
      await update(group, ({ status: { requested: _, ...state } }) => completeHandover(state), signal)
      for (const volume of group.volumes.map(nameOf)) {
        context.log.info('a volume was handed over', { volume, to })
        const message = `Moved the volume from ${context.nodeName} to ${to} with all its data, ${occasion}`
        context.held(volume)?.event('Normal', 'HandedOver', message)
      }
    },
    async deletePods({ volumes, pods }, signal) {
      if (volumes[0]!.spec.share) return
      const left = users.shutdown.pods().filter((pod) => usesAny(pod, volumes))
      await until(() => users.shutdown.remove(left), signal)
      if (siteLogs.own && volumes.some(siteOwnerOf)) await commit((own) => releasedOrdinals(own, pods), signal)
    },
  }
}

/** A StatefulSet's next pod waits for this. The pods have no processes and are deleted, so their cleanup need not come first. */
const releasedOrdinals = ({ records }: OwnLog, pods: Group['pods']): RecordChange[] =>
  pods.flatMap((pod) => {
    const record = records.get<{ uid: string; job?: object }>(`pods/${keyOf(pod)}`)
    return record?.value.uid === uidOf(pod) && !record.value.job ? { ...record, value: null } : []
  })
