import type { ReplicatedVolume, VolumeSpec, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { silentLogger } from '../../../../../../mesh/logger/logger.ts'
import type { ImageStore } from '../../image/image.ts'
import { type RealImages, realImages } from '../../image/test/real-images.ts'
import type { HolderParts } from '../held-state.ts'
import { NodeHolders } from '../node-holders.ts'
import type { VolumeHooks } from '../plugin.ts'
import type { HolderReport } from '../report.ts'

/** The real holder of node `a` with real images, for the volume `v`. The API, the pods and the other nodes are stand-ins. */
export class HolderScene {
  volume: ReplicatedVolume | undefined
  hasQuorum = true
  hasPod = false
  hooks: VolumeHooks = {}
  /** The answers of other nodes. The rest are unreachable. */
  others: Record<string, Partial<HolderReport>> = {}
  /** All Volumes of the cluster but `v`. */
  otherVolumes: ReplicatedVolume[] = []
  /** Why the disk has no room. */
  diskRemedy: string | undefined
  givenUp: string[] = []
  formerMembers: string[] = []
  images!: ImageStore
  node!: NodeHolders
  #revision = 0
  #restores = 0

  private constructor(private readonly disk: RealImages) {}

  static async open(): Promise<HolderScene> {
    const scene = new HolderScene(await realImages())
    await scene.restart()
    return scene
  }

  get state(): VolumeState {
    return this.volume!.status
  }

  /** Replaces the state. */
  store(state: Partial<VolumeState>, spec?: Partial<VolumeSpec>): ReplicatedVolume {
    const claim = { namespace: 'shop', name: 'data', uid: '1' }
    const policy = { everySeconds: 60, copies: 1, failover: 'manual', maxLossSeconds: 300 } as const
    this.volume = {
      metadata: { name: 'v', resourceVersion: String(++this.#revision) },
      spec: { mode: 'copied', sizeBytes: 2 ** 20, claim, policy, ...this.volume?.spec, ...spec },
      status: { epoch: 1, primary: 'a', copies: ['b'], populated: true, ...state },
    }
    this.node.changed('v')
    return this.volume
  }

  /** Waits for a whole run of the reconciler, and returns the report. */
  async run(): Promise<HolderReport | undefined> {
    await this.node.holders.get('v')?.runNow()
    return (await this.node.reports('v'))[0]
  }

  async restart(): Promise<void> {
    await this.node?.stop()
    this.images = await this.disk.reopen()
    this.node = new NodeHolders(this.#parts(), () => this.volume)
    this.node.changed('v')
  }

  /** As after a restore of the cluster to this state. */
  async restore(state: Partial<VolumeState>): Promise<void> {
    await this.node.stop()
    this.#restores++
    this.store(state)
    await this.restart()
    await this.run()
  }

  async close(): Promise<void> {
    await this.node.stop()
    await this.disk.close()
  }

  #parts(): HolderParts {
    const ask = async (node: string): Promise<HolderReport[]> => {
      if (!this.others[node]) throw new Error('unreachable')
      return [
        {
          volume: 'v',
          node,
          role: 'copy',
          epoch: this.state.epoch,
          capacityBytes: 2 ** 20,
          usedBytes: 0,
          ...this.others[node],
        },
      ]
    }
    const kill = async () => {
      this.hasPod = false
    }
    return {
      nodeName: 'a',
      timeline: String(this.#restores),
      logId: String(this.#restores),
      isKnown: (node) => !this.givenUp.includes(node),
      possibleHolders: () => this.formerMembers,
      volumes: () => this.otherVolumes,
      makeRoom: async () => this.diskRemedy,
      images: this.images,
      log: silentLogger,
      reports: { ask },
      events: { record() {} },
      plugins: [{ hold: () => this.hooks }],
      users: { evictionThresholds: [], isUsed: () => this.hasPod, of: () => [], kill, retryMounts() {} },
      stored: {
        get: async () => (this.hasQuorum ? this.volume! : Promise.reject(new Error('no quorum'))),
        update: async ({ status }) => this.store(status),
      },
    }
  }
}
