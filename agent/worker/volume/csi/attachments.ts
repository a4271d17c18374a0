import { Code } from '@connectrpc/connect'
import { attachmentName, uniqueVolumeName } from '../../../../api/object/attached-volume.ts'
import { nodes, volumeattachments } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { CSIDriverSpec, VolumeAttachment } from '../../../../api/schema/generated/types/storage-v1.ts'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import type { DriverOptions } from '../driver/driver-options.ts'
import { localObject } from '../driver/local-object.ts'
import { SetupError } from '../driver/setup-error.ts'
import type { MountRecords } from './records.ts'
import type { VolumeSpec } from './volume-spec.ts'

/** Until the Node has a status again, fencing may take volumes out of its `volumesInUse`. */
export const lacksStatus = (node: Node): boolean =>
  node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'Unknown') === true

/**
 * The node's side of volume attachment. The node first adds a volume to `volumesInUse`, and mounts it only if the same
 * Node object lists it in `volumesAttached`. The controller detaches only volumes that are not in `volumesInUse`, so a
 * mounted volume is never detached.
 */
export class Attachments {
  readonly #options: DriverOptions
  readonly #records: MountRecords
  readonly #writes = new KeyedMutex()

  constructor(options: DriverOptions, records: MountRecords) {
    this.#options = options
    this.#records = records
  }

  /**
   * Updates `volumesInUse` from the mount records. Uses a quorum read, because volumes may have moved while this node
   * was offline.
   */
  report() {
    const { client, nodeName } = this.#options
    return this.#writes.run('', async () => {
      const node = await client.resource(nodes).get(nodeName)
      const used = this.#records.all().filter(({ isAttachable }) => isAttachable)
      const volumesInUse = [...new Set(used.map(uniqueVolumeName))].sort()
      if (Bun.deepEquals(node.status?.volumesInUse ?? [], volumesInUse)) return node
      return client.resource(nodes).patch(nodeName, { status: { volumesInUse } }, { type: 'merge' }, 'status')
    })
  }

  /** Throws SetupError until the recorded volume is attached. */
  async require(use: VolumeSpec, settings: CSIDriverSpec): Promise<void> {
    const node = await this.report()
    const { metadata, status } = (await this.of(use)) ?? {}
    const isListed = node.status?.volumesAttached?.some(({ name }) => name === uniqueVolumeName(use.source))
    if (isListed && !lacksStatus(node) && status?.attached && !metadata?.deletionTimestamp) return
    if (status?.attachError?.errorCode === Code.ResourceExhausted && settings.nodeAllocatableUpdatePeriodSeconds) {
      throw new SetupError(
        `Node has reached its volume attachment limit, rejecting pod: ${status.attachError.message}`,
        'exhausted',
      )
    }
    const message = `volume "${use.name}" is not attached to this node yet: see kubectl get volumeattachments`
    throw new SetupError(message, 'waiting')
  }

  of({ source }: VolumeSpec): Promise<VolumeAttachment | undefined> {
    return localObject(this.#options.client, volumeattachments, attachmentName(source, this.#options.nodeName))
  }
}
