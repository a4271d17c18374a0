import type { Client } from '../../../../../api/client/client.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { backupFactsOf, type LocalVolume } from '../shared/volume.ts'

type Annotations = Record<string, string | undefined>

/** Records each volume's last backup on its PV. Without quorum, one record for each volume waits in memory. */
export class Records {
  readonly #waiting = new Map<string, { volume: LocalVolume; annotations: Annotations }>()

  constructor(
    private readonly client: Client,
    private readonly changed: () => void,
  ) {}

  /** The volume as it will be once its record is written. */
  applyTo(volume: LocalVolume): LocalVolume {
    const waiting = this.#waiting.get(volume.name)
    if (!waiting || !isSameWriter(waiting.volume, volume)) return volume
    return { ...volume, ...backupFactsOf(waiting.annotations), isUnrecorded: true }
  }

  /** The PV by a linearizable read, or undefined if it was deleted or has another primary. Rejects without quorum. */
  async confirm({ name, object, replicated }: LocalVolume): Promise<PersistentVolume | undefined> {
    try {
      const stored = await this.client.resource(persistentvolumes).get(name)
      const state = replicated && (await this.client.resource(replicatedVolumes).get(name)).status
      const isDeposed = (state?.epoch ?? 0) > (replicated?.epoch ?? 0)
      return stored.metadata?.uid === object.metadata?.uid && !isDeposed ? stored : undefined
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined
      throw error
    }
  }

  async write({ name, object }: LocalVolume, annotations: Annotations): Promise<void> {
    await this.#patch(name, { uid: object.metadata?.uid, annotations })
    if (this.#waiting.delete(name)) this.changed()
  }

  defer(volume: LocalVolume, annotations: Annotations): void {
    this.#waiting.set(volume.name, { volume, annotations })
    this.changed()
  }

  /** Writes the waiting records, and drops those that a failover or a later backup has overtaken. Rejects without quorum. */
  async flush(volumes: () => LocalVolume[]): Promise<void> {
    for (const [name, waiting] of this.#waiting) {
      const { volume, annotations } = waiting
      const stored = (await this.confirm(volume))?.metadata
      const generationOf = (of?: Annotations) => backupFactsOf(of).lastBackup?.generation ?? 0
      const isOwn = volumes().some((other) => other.name === name && isSameWriter(volume, other))
      if (stored && isOwn && generationOf(stored.annotations) <= generationOf(annotations))
        await this.#patch(name, { resourceVersion: stored.resourceVersion, annotations })
      if (this.#waiting.get(name) === waiting) this.#waiting.delete(name)
      this.changed()
    }
  }

  #patch(name: string, metadata: object): Promise<unknown> {
    return this.client.resource(persistentvolumes).patch(name, { metadata }, { type: 'merge' })
  }
}

const isSameWriter = (a: LocalVolume, b: LocalVolume): boolean =>
  a.node === b.node && a.replicated?.epoch === b.replicated?.epoch
