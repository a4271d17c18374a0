import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { Container, Pod, ResourceStatus } from '../../../../api/schema/generated/types/core-v1.ts'
import { deviceKey } from '../../../../api/schema/resource-claims.ts'
import { serverDevicePrefix, serverDeviceRefusal, serverDevicesOf } from '../../../../api/schema/server-devices.ts'
import type { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import { HardwareUnavailableError } from '../../model/admission-error.ts'
import { wholeUnits } from '../../model/resources.ts'
import { latest } from '../../model/state.ts'
import { isStatic } from '../../model/static-pod.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { ResourceDemand } from '../allocation/alignment.ts'
import { allocationOrder, chooseUnits } from '../allocation/assignment.ts'
import type { AllocationCheckpoint, ContainerAllocation, DeviceRunOptions } from '../allocation/checkpoint.ts'
import { allocatedIds, type ResourcePool } from '../allocation/resource-pool.ts'
import { claimsOfContainer } from './container-claims.ts'
import type { DeviceContext } from './device-context.ts'
import { DevicePlugins } from './device-plugins.ts'
import { DraDrivers } from './dra-drivers.ts'
import { PreparedClaims } from './prepared-claims.ts'
import { ServerDevices } from './server-devices.ts'

/** The poll interval while a pod holds a server device. Otherwise devices are checked with each node status update. */
const guardIntervalMs = 1000
const unpluggedGraceSeconds = 2n

const isOfServer = (resource: string) => resource.startsWith(serverDevicePrefix)

/** Manages the three sources of devices: server devices, device plugins and ResourceClaims. */
export class DeviceManager {
  readonly #parts: DeviceContext
  readonly #holdings: AllocationCheckpoint
  readonly #turn: Semaphore
  readonly #server: ServerDevices
  readonly #plugins: DevicePlugins
  readonly #drivers: DraDrivers
  readonly #claims: PreparedClaims
  #timer: ReturnType<typeof setTimeout> | undefined
  #isStopped = false

  /** @param turn the lock held while choosing among free devices */
  constructor(parts: DeviceContext, holdings: AllocationCheckpoint, turn: Semaphore) {
    this.#parts = parts
    this.#holdings = holdings
    this.#turn = turn
    this.#server = new ServerDevices(parts.settings)
    this.#plugins = new DevicePlugins(parts)
    this.#drivers = new DraDrivers(parts)
    this.#claims = new PreparedClaims(parts.client, this.#drivers, holdings)
  }

  start(): void {
    this.#server.look()
    this.#plugins.start()
    void this.#drivers.start()
    this.#guardLater()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#plugins.stop()
    this.#drivers.stop()
  }

  get resources(): string[] {
    return [...this.#server.resources, ...this.#plugins.resources]
  }

  /**
   * Undefined if the resource is not a device, e.g. an extended resource that was only written into the node's status.
   */
  supplyOf(resource: string): ResourcePool | undefined {
    return isOfServer(resource) ? this.#server.supplyOf(resource) : this.#plugins.supplyOf(resource)
  }

  /**
   * Device counts for a node status patch. `told` lists the resources in the current status; null removes a resource.
   */
  counts(told: string[]): Record<'capacity' | 'allocatable', Record<string, string | null>> {
    this.#look()
    const capacity: Record<string, string | null> = Object.fromEntries(
      told
        .filter(isOfServer)
        .sort()
        .map((name) => [name, null]),
    )
    const allocatable = { ...capacity }
    const { holdings } = this.#holdings.together()
    for (const resource of this.resources) {
      const { units } = this.supplyOf(resource)!
      // The scheduler subtracts only what pods request under this name, and does not know a device's other names.
      const taken = allocatedIds(
        resource,
        holdings.filter((one) => one.resource !== resource),
      )
      capacity[resource] = String(units.length)
      allocatable[resource] = String(units.filter(({ id, isHealthy }) => isHealthy && !taken.has(id)).length)
    }
    return { capacity, allocatable }
  }

  piecesOf({ status }: Pod, { resources }: Container): ResourceDemand['pieces'] {
    const claimed = status?.extendedResourceClaimStatus?.requestMappings.map(({ resourceName }) => resourceName)
    return Object.entries(resources?.limits ?? {}).flatMap(([resource, text]) => {
      const supply = claimed?.includes(resource) ? undefined : this.supplyOf(resource)
      const count = supply && wholeUnits(text)
      return count ? [{ resource, count, supply }] : []
    })
  }

  /** Admission has checked this too, unless an earlier release stored the pod. */
  async checkRights(pod: Pod): Promise<void> {
    if (isStatic(pod) || serverDevicesOf(pod.spec!).length === 0) return
    const namespace = pod.metadata!.namespace!
    const { labels } = (await this.#parts.client.resource(namespaces).get(namespace, { resourceVersion: '0' }))
      .metadata!
    const level = labels?.['pod-security.kubernetes.io/enforce'] ?? 'privileged'
    const refusal = serverDeviceRefusal(namespace, labels, level === 'privileged')
    if (refusal !== undefined) throw new Error(refusal)
  }

  /** Has plugins and drivers prepare the pod's devices. Throws the reason if the pod must wait. */
  async prepare(pod: Pod): Promise<void> {
    const uid = pod.metadata!.uid!
    const onHost = (path: string) => this.#parts.plugins.directory.onHost(path)
    for (const holding of this.#holdings.of(uid).holdings) {
      const equipment = await this.#plugins.ask(holding.resource, (plugin) => plugin?.allocate(holding.ids, onHost))
      if (equipment) await this.#replace(uid, holding, { ...holding, equipment })
    }
    this.#guardLater()
    await this.#claims.prepare(pod).catch((error: unknown) => {
      throw new HardwareUnavailableError(
        'FailedPrepareDynamicResources',
        `Failed to prepare dynamic resources: ${runtimeMessage(error)}`,
      )
    })
  }

  #replace(uid: string, old: ContainerAllocation, holding: ContainerAllocation): Promise<void> {
    return this.#holdings.change(uid, {
      holdings: this.#holdings.of(uid).holdings.map((one) => (one === old ? holding : one)),
    })
  }

  /** Called before each container start. Throws while a device is missing. */
  async equipmentOf(pod: Pod, container: Container): Promise<DeviceRunOptions[]> {
    const claimed = claimsOfContainer(pod, container, this.#holdings).flatMap(({ devices }) => devices)
    const all: DeviceRunOptions[] = claimed.map(({ cdiNames }) => ({ cdiNames }))
    for (const holding of this.#holdings.ofContainer(pod.metadata!.uid!, container.name)) {
      if (isOfServer(holding.resource)) all.push(await this.#turn.run(() => this.#findAgain(pod, holding)))
      if (!holding.equipment) continue
      await this.#plugins.ask(holding.resource, (plugin) => plugin?.beforeStart(holding.ids))
      all.push(holding.equipment)
    }
    return all
  }

  /** A device may have moved to another port, or been replaced by a device of the same name. */
  async #findAgain(pod: Pod, old: ContainerAllocation): Promise<DeviceRunOptions> {
    const { resource, container } = old
    const uid = pod.metadata!.uid!
    const runsBeside = (other: string) =>
      allocationOrder(pod).some(({ name, beside }) =>
        [container, other].every((one) => one === name || beside.includes(one)),
      )
    const own = this.#holdings.of(uid).holdings
    const held = [
      ...this.#holdings.together(uid).holdings,
      ...own.filter((one) => one !== old && runsBeside(one.container)),
    ]
    this.#look()
    const ids = await chooseUnits({ resource, count: old.ids.length, supply: this.#server.supplyOf(resource) }, held, [
      old,
      ...own,
    ])
    const holding = { ...old, ids, stamp: this.#server.stampOf({ ...old, ids }) }
    const equipment = this.#server.equipmentOf(holding)
    if (!Bun.deepEquals(holding, old)) await this.#replace(uid, old, holding)
    return equipment
  }

  release(uid: string): Promise<void> {
    return this.#claims.release(uid)
  }

  /** For a container's status. */
  healthOf(pod: Pod, container: Container): ResourceStatus[] | undefined {
    const uid = pod.metadata!.uid!
    if (!this.#holdings.all.has(uid)) return undefined
    const counted = this.#holdings.ofContainer(uid, container.name).map(({ resource, ids }) => {
      const units = this.supplyOf(resource)?.units
      // The plugin has not reported since the agent started.
      const otherwise = units?.length === 0 && !isOfServer(resource) ? 'Unknown' : 'Unhealthy'
      const healthOf = (id: string) => (units?.find((unit) => unit.id === id)?.isHealthy ? 'Healthy' : otherwise)
      return { name: resource, resources: units ? ids.map((id) => ({ resourceID: id, health: healthOf(id) })) : [] }
    })
    const claimed = claimsOfContainer(pod, container, this.#holdings).map(({ title = '', devices }) => {
      const byId = new Map(devices.map((device) => [device.cdiNames[0] ?? deviceKey(device), device]))
      return {
        name: title,
        resources: [...byId].map(([resourceID, device]) => ({ resourceID, ...this.#drivers.healthOf(device) })),
      }
    })
    const all = [...counted, ...claimed].filter(({ name, resources }) => name !== '' && resources.length > 0)
    return all.length > 0 ? all : undefined
  }

  #look(): void {
    if (this.#server.look()) this.#parts.changed()
  }

  #guardLater(): void {
    if (this.#isStopped || !this.#holdings.together().holdings.some(({ resource }) => isOfServer(resource))) return
    this.#timer ??= setTimeout(async () => {
      // A container that could not be stopped is retried at the next check.
      await Promise.allSettled(this.#endUnplugged())
      this.#timer = undefined
      this.#guardLater()
    }, guardIntervalMs)
  }

  /** The kernel reuses the number of an unplugged device for the next device, which may belong to another pod. */
  *#endUnplugged(): Generator<Promise<unknown>> {
    this.#look()
    for (const podWorker of this.#parts.pods()) {
      for (const holding of this.#holdings.of(podWorker.uid).holdings) {
        const { container, resource, stamp } = holding
        const instance = latest(podWorker.runtime.containers, container)
        if (instance?.state !== 'running' || stamp === undefined || stamp === this.#server.stampOf(holding)) continue
        podWorker.event(
          'Warning',
          'DeviceUnplugged',
          `Stopping container ${container}: its ${resource} was unplugged`,
          container,
        )
        yield this.#parts.connection.runtime.stopContainer(
          { containerId: instance.id, timeout: unpluggedGraceSeconds },
          { timeoutMs: 30_000 },
        )
      }
    }
  }
}
