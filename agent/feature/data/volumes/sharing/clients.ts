import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { uidOf } from '../../../../control/object/meta.ts'
import { probeMount, type ShareMount } from '../../../../worker/volume/share-mounts.ts'
import type { HolderContext } from '../holder/plugin.ts'

const probeMs = 60_000
/** The pod's files are out of its reach, so it has little to finish. */
const graceMs = 5000

/** The pods of this node that have a shared volume mounted. */
export class ShareClients {
  /** By the path of the mount: the epoch in which it has worked. */
  readonly #checkedEpochs = new Map<string, number>()
  readonly #checking = new Set<string>()
  #isStopped = false

  constructor(
    private readonly context: HolderContext,
    private readonly volumeOf: (name: string) => ReplicatedVolume | undefined,
    private readonly isShuttingDown: () => boolean,
  ) {}

  pods(): Pod[] {
    const { shares, shutdown } = this.context.node.replicatedUsers
    const uids = new Set(shares.list().map(({ uid }) => uid))
    return shutdown.pods().filter((pod) => uids.has(uidOf(pod)))
  }

  /** After a promotion with loss, the file handles of earlier mounts never work again. Their pods restart. */
  check(): void {
    const mounts = this.context.node.replicatedUsers.shares.list()
    for (const path of this.#checkedEpochs.keys())
      if (!mounts.some((mount) => mount.path === path)) this.#checkedEpochs.delete(path)
    for (const mount of mounts.filter(({ path }) => !this.#checking.has(path))) {
      this.#checking.add(mount.path)
      void this.#follow(mount).finally(() => this.#checking.delete(mount.path))
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  async #follow({ uid, volume, path }: ShareMount): Promise<void> {
    const { log, node } = this.context
    const isMounted = (): boolean => !this.#isStopped && node.replicatedUsers.shares.has(uid, volume)
    for (;;) {
      const epoch = this.volumeOf(volume)?.status.epoch
      if (epoch === undefined || epoch === this.#checkedEpochs.get(path) || !isMounted()) return
      try {
        const state = await probeMount(path, probeMs)
        if (state === 'working') this.#checkedEpochs.set(path, epoch)
        else if (state === 'broken' && isMounted()) return await this.#restart(uid, volume)
      } catch (error) {
        log.warn('a mount of a shared volume was not renewed; trying again', { volume, error: String(error) })
        await Bun.sleep(graceMs)
      }
    }
  }

  async #restart(uid: string, volume: string): Promise<void> {
    const { shutdown } = this.context.node.replicatedUsers
    const pods = shutdown.pods().filter((pod) => uidOf(pod) === uid)
    if (this.isShuttingDown()) return
    const message = `The pod restarts, because its shared volume ${volume} continues from a copy, on which open files are invalid.`
    try {
      await shutdown.suspend(pods, graceMs, { reason: 'VolumeMoved', message })
    } finally {
      if (!this.isShuttingDown()) shutdown.resume(pods)
    }
  }
}
