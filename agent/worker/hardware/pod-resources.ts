/** The kubelet's PodResources service, by which exporters of GPUs and plugins of networks learn who has which device. */
import type { Container, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { BytesByResource } from '../host/huge-pages.ts'
import { isSidecar } from '../model/state.ts'
import { PodResourcesLister } from '../runtime/generated/plugin/pod_resources_pb.ts'
import type { AllocationCheckpoint } from './allocation/checkpoint.ts'
import { allocatedIds } from './allocation/resource-pool.ts'
import { claimsOfContainer } from './device/container-claims.ts'
import type { DeviceContext } from './device/device-context.ts'
import type { DeviceManager } from './device/device-manager.ts'
import { type GrpcHandler, grpcHandler } from './device/grpc-server.ts'
import type { Pinning } from './pinning.ts'

const topologyOf = (ids: readonly (number | string)[] = []) =>
  ids.length > 0 ? { nodes: ids.map((id) => ({ id: BigInt(id) })) } : undefined

const memoryOf = (bytes: BytesByResource, nodes: (number | string)[]) =>
  Object.entries(bytes).map(([resource, amount]) => ({
    resource,
    bytes: BigInt(Math.ceil(amount)),
    topology: topologyOf(nodes),
  }))

export function podResourcesHandlers(
  { holdings, devices, pinning }: { holdings: AllocationCheckpoint; devices: DeviceManager; pinning?: Pinning },
  { pods, settings }: DeviceContext,
): GrpcHandler[] {
  const devicesOf = (resource: string, ids?: string[]) => {
    const units = devices.supplyOf(resource)?.units
    if (!units) return []
    const listed = ids ?? units.filter(({ isHealthy }) => isHealthy).map(({ id }) => id)
    return listed.map((id) => ({
      resource,
      ids: [id],
      topology: topologyOf(units.find((unit) => unit.id === id)?.numaNodes),
    }))
  }
  const ofContainer = (pod: Pod, container: Container) => {
    const own = holdings.ofContainer(pod.metadata!.uid!, container.name)
    return {
      name: container.name,
      devices: own.flatMap(({ resource, ids }) => devicesOf(resource, ids)),
      cpus: [...allocatedIds('cpu', own)].map(BigInt),
      memory: own.flatMap(({ bytes = {}, ids }) => memoryOf(bytes, ids)),
      claims: claimsOfContainer(pod, container, holdings).map(({ claim: { name, namespace }, devices: claimed }) => ({
        name,
        namespace,
        devices: claimed.map((device) => ({ ...device, cdiDevices: device.cdiNames.map((one) => ({ name: one })) })),
      })),
    }
  }
  const ofPod = (pod: Pod) => {
    const { name, namespace } = pod.metadata!
    const staying = [...(pod.spec!.initContainers ?? []).filter(isSidecar), ...pod.spec!.containers]
    return { name, namespace, containers: staying.map((container) => ofContainer(pod, container)) }
  }
  const active = () => pods().flatMap(({ claim, pod }) => (claim ? [pod] : []))
  const { list, get, getAllocatableResources } = PodResourcesLister.method
  return [
    grpcHandler(list, () => ({ pods: active().map(ofPod) })),
    grpcHandler(get, ({ name, namespace }) => {
      const pod = active().find(({ metadata }) => metadata!.name === name && metadata!.namespace === namespace)
      if (!pod) throw new Error(`pod ${name} in namespace ${namespace} not found`)
      return { pod: ofPod(pod) }
    }),
    grpcHandler(getAllocatableResources, () => ({
      devices: devices.resources.flatMap((resource) => devicesOf(resource)),
      cpus: pinning?.supply.units.map(({ id }) => BigInt(id)),
      memory: settings.pinsMemory
        ? pinning?.topology().numaNodes.flatMap(({ id, bytes }) => memoryOf(bytes, [id]))
        : [],
    })),
  ]
}
