import { existsSync } from 'node:fs'
import type { DiskSpaceOwner } from './disk-space/owner.ts'
import type { Threshold } from './model/eviction-thresholds.ts'
import type { WorkerContext } from './pod/context/worker-context.ts'
import type { PodWorker } from './pod/pod-worker.ts'
import { killAndUnmount, PodSuspension } from './shutdown/pod-suspension.ts'
import type { StaticPods } from './static/static-pods.ts'
import type { VolumeProvider } from './volume/replicated/replicated-mounts.ts'
import type { ShareMounts } from './volume/share-mounts.ts'
import { retryMounts, userOf, type VolumeUser } from './volume-users.ts'

/** The pods of this node that use `copied` or `mirrored` volumes, by the volume's name. */
export interface ReplicatedUsers {
  readonly evictionThresholds: readonly Threshold[]
  readonly diskSpace?: DiskSpaceOwner
  readonly shutdown: PodSuspension
  readonly shares: ShareMounts
  /** Absent if this node cannot run a file server. */
  readonly fileServers?: Pick<StaticPods, 'builtIn' | 'setBuiltIn'>
  provide(provider: VolumeProvider): void
  /** Also counts pods that have no processes yet. */
  isUsed(volume: string): boolean
  of(volume: string): VolumeUser[]
  /** Fails the pods with this message, kills their processes without a grace period, and removes their mounts. */
  kill(volume: string, message: string): Promise<void>
  /** Ends the back-off of all pods that failed to mount a volume. */
  retryMounts(): void
}

export function replicatedUsers(
  parts: WorkerContext,
  all: () => PodWorker[],
  evictionThresholds: readonly Threshold[],
  diskSpace: DiskSpaceOwner,
  staticPods: StaticPods | undefined,
): ReplicatedUsers {
  const { volumes, clock } = parts
  const mounts = volumes.drivers.replicated
  const workersOf = (uids: string[]) => all().filter(({ uid }) => uids.includes(uid))
  return {
    evictionThresholds,
    diskSpace,
    shutdown: new PodSuspension(parts, all),
    shares: volumes.drivers.shares,
    fileServers: parts.hasOwnRuntime ? staticPods : undefined,
    provide(provider) {
      mounts.provider = provider
    },
    isUsed: (volume) => mounts.podsOf(volume).length > 0,
    of: (volume) =>
      workersOf(mounts.podsOf(volume))
        .map((worker) => userOf(parts, worker, true))
        .filter(({ freezer }) => existsSync(freezer)),
    async kill(volume, message) {
      const uids = mounts.podsOf(volume)
      for (const worker of workersOf(uids)) {
        worker.memory.podFailure = { reason: 'VolumeMoved', message, isDisruption: true, deadlineMs: clock.nowMs() }
        worker.event('Warning', 'VolumeMoved', message)
        worker.wake()
      }
      await Promise.all(uids.map((uid) => killAndUnmount(parts, uid)))
    },
    retryMounts() {
      for (const worker of all()) if (worker.memory.volumes.state === 'failed') retryMounts(worker)
    },
  }
}
