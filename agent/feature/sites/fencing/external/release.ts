/** Gives up the CSI volumes of a fenced server once its watchdog has reset it. See ../DESIGN.md. */
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { isReason } from '../../../../../api/object/api-error.ts'
import { uniqueVolumeName } from '../../../../../api/object/attached-volume.ts'
import { nodes, persistentvolumes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Node, PersistentVolume, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { readiness } from '../../../../control/controller/node/lifecycle.ts'
import { creationTimeMs } from '../../../../control/object/failed-over.ts'
import { hostIsResetAfterMs } from '../../../../control/object/failover-timing.ts'
import { type Fence, fenceMarkOf, fencePrefix } from '../../../../control/object/fencing.ts'
import { keyOf, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { volumeHandleOf } from '../../../../control/object/replicated-volume.ts'
import { type FencingLog, promisesReset } from '../protocol/records.ts'
import { isBound, type View } from '../protocol/view.ts'
import { boundVolumesOf, externalVolumesOf } from './volumes.ts'

export interface Release {
  /** The Node without the released volumes in `volumesInUse`. Undefined if it lists none of them. */
  node: Node | undefined
  pods: Pod[]
}

/** What a Node that has been reset still holds in the site's protected namespaces. Pure. */
export function planRelease(node: Node, site: string, view: View): Release {
  const stranded = (view.list(pods) as Pod[]).filter(
    (pod) =>
      pod.spec?.nodeName === nameOf(node) &&
      isBound(view, namespaceOf(pod), site) &&
      // A younger pod is tied to the node, and so would its replacement be.
      creationTimeMs(pod) <= (fenceMarkOf(node)?.atMs ?? 0) &&
      externalVolumesOf(pod, view).length > 0 &&
      // A finalizer can keep a pod after its forced deletion.
      pod.metadata?.deletionGracePeriodSeconds !== 0 &&
      // Such a pod moves only when its replicated volume does.
      !boundVolumesOf(pod, view).some(volumeHandleOf),
  )
  // A worker that reports its status also reports its volumes.
  const inUse = (readiness(node) === 'Unknown' && node.status?.volumesInUse) || []
  const released = ((inUse.length > 0 ? view.list(persistentvolumes) : []) as PersistentVolume[]).flatMap(({ spec }) =>
    spec?.csi && isBound(view, spec.claimRef?.namespace ?? '', site) ? uniqueVolumeName(spec.csi) : [],
  )
  const volumesInUse = inUse.filter((name) => !released.includes(name))
  const changed = { ...node, status: { ...node.status, volumesInUse } }
  return { node: volumesInUse.length < inUse.length ? changed : undefined, pods: stranded }
}

export class VolumeReleaser {
  /** When this server first saw each of the `resettingFences`. */
  #seenMs = new Map<string, number>()

  constructor(
    private readonly api: Pick<LocalApi, 'registry' | 'client'>,
    private readonly log: Logger,
  ) {}

  /** Call it every few seconds. It sends no request unless there is something to release. */
  async release({ own }: FencingLog): Promise<void> {
    const [fences, nowMs] = [resettingFences(own), performance.now()]
    this.#seenMs = new Map(fences.map(({ id }) => [id, this.#seenMs.get(id) ?? nowMs]))
    for (const { id, name } of fences) {
      if (nowMs - this.#seenMs.get(id)! < hostIsResetAfterMs) continue
      const view = this.api.registry.view()
      const node = view.get(nodes, '', name)?.object as Node | undefined
      const plan = node && planRelease(node, own.status.site, view)
      if (!plan?.node && !plan?.pods.length) continue
      // After the plan: a server that returns from now on changes its Node before it mounts a volume.
      await own.barrier()
      if (!resettingFences(own).some((fence) => fence.id === id)) continue
      await this.#carryOut(name, plan).catch((error) => {
        // Another server was faster, or the node is back.
        if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error
      })
    }
  }

  async #carryOut(name: string, plan: Release): Promise<void> {
    const client = this.api.client('system:skein:fencing')
    if (plan.node) await client.resource(nodes).updateStatus(plan.node)
    for (const pod of plan.pods) {
      const options = { gracePeriodSeconds: 0, preconditions: { uid: uidOf(pod) } }
      await client.resource(pods, namespaceOf(pod)).delete(nameOf(pod), options)
    }
    this.log.warn('released the CSI volumes of a fenced server', { server: name, pods: plan.pods.map(keyOf).join(' ') })
  }
}

/** The complete fences of servers that have promised to reset themselves. */
function resettingFences({ records }: FencingLog['own']): { id: string; name: string }[] {
  return records.list<Fence>(fencePrefix).flatMap(({ key, value, version }) => {
    const name = key.slice(fencePrefix.length)
    const resets = value.isComplete && promisesReset(name, records)
    return resets ? { id: `${name} ${value.id} ${version}`, name } : []
  })
}
