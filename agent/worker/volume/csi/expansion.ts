import { Code } from '@connectrpc/connect'
import { timestamp } from '../../../../api/object/time.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import { wholeUnits } from '../../model/resources.ts'
import { isCode } from '../../runtime/connection.ts'
import { Ability } from '../../runtime/generated/plugin/csi_pb.ts'
import type { DriverOptions } from '../driver/driver-options.ts'
import { secretsOf } from './credentials.ts'
import { csiCallOptions, type Driver, driverErrorMessage, isFinalError } from './driver.ts'
import { capabilityOf, pathsOf, stagingPathOf, type VolumeSpec } from './volume-spec.ts'

const resizeConditions = ['Resizing', 'FileSystemResizePending', 'ControllerResizeError', 'NodeResizeError']
const hopeless = [Code.InvalidArgument, Code.OutOfRange, Code.NotFound]

/**
 * Whether the controller has expanded the volume and the PVC waits for the node. Older resizers report this only by the
 * condition.
 */
export function isNodeResizePending({ status }: PersistentVolumeClaim): boolean {
  const state = status?.allocatedResourceStatuses?.storage
  if (state !== undefined) return state === 'NodeResizePending' || state === 'NodeResizeInProgress'
  return status?.conditions?.some(({ type }) => type === 'FileSystemResizePending') ?? false
}

/**
 * Whether another node has already completed the PVC's expansion. Every node that mounts the volume must still expand
 * it.
 */
export function isExpandedOnOtherNode(
  { metadata, spec, status }: PersistentVolumeClaim,
  mountedSize: string | undefined,
): boolean {
  if (metadata?.annotations?.['volume.kubernetes.io/node-expansion-not-required'] !== undefined) return false
  return spec!.accessModes!.includes('ReadWriteMany') && status?.capacity?.storage !== mountedSize
}

/** Expands a mounted volume on the node and updates the PVC's status. Upstream: node_expander.go. */
export async function expandVolume(
  { client, clock, events, nodeName }: DriverOptions,
  use: VolumeSpec,
  driver: Driver,
): Promise<void> {
  const claims = client.resource(persistentvolumeclaims, use.pod.metadata!.namespace)
  // The order matters: the PV grows before its PVC starts waiting for a node.
  let claim = await claims.get(use.claim!.metadata!.name!)
  const storage = (await client.resource(persistentvolumes).get(use.name)).spec!.capacity!.storage!
  const isWaiting = isNodeResizePending(claim)
  if (!isWaiting && !claim.spec!.accessModes!.includes('ReadWriteMany')) return
  const mark = async (state: string | null, more: object = {}) => {
    const { name, resourceVersion } = claim.metadata!
    const status = { allocatedResourceStatuses: state && { storage: state }, ...more }
    if (isWaiting)
      claim = await claims.patch(name!, { metadata: { resourceVersion }, status }, { type: 'merge' }, 'status')
  }
  const without = (types: string[]) => claim.status?.conditions?.filter(({ type }) => !types.includes(type)) ?? []
  const tell = (type: 'Normal' | 'Warning', reason: string, message: string) => {
    for (const object of [use.pod, claim])
      events.record({ object, type, reason, message, component: 'kubelet', host: nodeName })
  }
  if (!driver.can(Ability.EXPAND_VOLUME)) {
    if (isWaiting)
      tell('Warning', 'VolumeResizeFailed', `NodeExpand is not supported by the CSI driver ${use.source.driver}`)
    return
  }
  await mark('NodeResizeInProgress')
  const request = {
    volumeId: use.source.volumeHandle,
    volumePath: pathsOf(use).targetPath,
    stagingTargetPath: stagingPathOf(use, driver),
    capacityRange: { requiredBytes: BigInt(wholeUnits(storage)!) },
    volumeCapability: capabilityOf(use, driver),
    secrets: await secretsOf(client, use.source.nodeExpandSecretRef),
  }
  try {
    await driver.node.nodeExpandVolume(request, csiCallOptions)
  } catch (error) {
    const message = `failed to expand pvc with ${driverErrorMessage(error)}`
    if (isFinalError(error)) {
      const said = claim.status?.conditions?.find((one) => one.message === message)
      const condition = said ?? {
        type: 'NodeResizeError',
        status: 'True',
        message,
        lastTransitionTime: timestamp(clock.nowMs()),
      }
      // If the user has since requested another size, that size is tried only after this attempt is abandoned.
      const isOutdated =
        wholeUnits(claim.spec!.resources?.requests?.storage) !==
        wholeUnits(claim.status?.allocatedResources?.storage ?? storage)
      const isHopeless = hopeless.some((code) => isCode(error, code)) || (isOutdated && said !== undefined)
      await mark(isHopeless ? 'NodeResizeInfeasible' : 'NodeResizeInProgress', {
        conditions: [...without(['NodeResizeError']), condition],
      })
    }
    throw error
  }
  await mark(null, { capacity: { storage }, conditions: without(resizeConditions) })
  tell(
    'Normal',
    'FileSystemResizeSuccessful',
    `MountVolume.NodeExpandVolume succeeded for volume "${use.name}" ${nodeName}`,
  )
}
