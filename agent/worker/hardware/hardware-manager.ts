import { join } from 'node:path'
import type { Container, NodeStatus, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { canonicalQuantity, quantityValue } from '../../../api/schema/quantity.ts'
import { sweepMs } from '../../../mesh/clock/interval-boundary.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import { cgroupPageSize, hugePagesIn, readHugePages, totalOf } from '../host/huge-pages.ts'
import { meminfoBytes, readMeminfoBytes, readText } from '../host/kernel-files.ts'
import { HardwareUnavailableError, RejectionError } from '../model/admission-error.ts'
import { allContainers } from '../model/state.ts'
import { allocatableOf, capacityOf, type MachineInfo } from '../node/node-object.ts'
import { withoutMemorySettings } from '../runtime/cgroup-controllers.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import type { ContainerConfig, LinuxResources } from '../runtime/cri-types.ts'
import type { HostCapabilities } from '../runtime/host-capabilities.ts'
import type { ResourceDemand } from './allocation/alignment.ts'
import { assign } from './allocation/assignment.ts'
import { AllocationCheckpoint } from './allocation/checkpoint.ts'
import { readTopology } from './allocation/topology.ts'
import type { DeviceContext } from './device/device-context.ts'
import { DeviceManager } from './device/device-manager.ts'
import { serveGrpc } from './device/grpc-server.ts'
import { Pinning } from './pinning.ts'
import { swapBytesOf } from './swap.ts'

export interface HardwareContext extends DeviceContext {
  machine: MachineInfo
  facts: HostCapabilities
}

const readSwapBytes = () => readMeminfoBytes('/proc/meminfo', 'SwapTotal')

/** Manages pods' hardware other than CPU shares and memory limits: devices, huge pages, swap and exclusive CPUs. */
export class HardwareManager {
  readonly holdings: AllocationCheckpoint
  readonly devices: DeviceManager
  /** Present only if the node's settings enable a static policy. */
  readonly pinning: Pinning | undefined
  readonly #parts: HardwareContext
  /** Only one pod allocates at a time. */
  readonly #turn = new Semaphore(1)
  #hugePages = readHugePages()
  #hugePagesReadMs = performance.now()
  #endService: (() => void) | undefined

  /** Throws when the settings do not suit the machine. */
  constructor(parts: HardwareContext) {
    const { settings, machine, facts, dataDirectory, log } = parts
    if (settings.hasLimitedSwap && !(facts.cgroupVersion === 2 && facts.limitsSwap)) {
      throw new Error(
        '--swap-behavior LimitedSwap needs cgroup version 2 and a kernel with swap accounting: start without it',
      )
    }
    this.#parts = parts
    this.holdings = new AllocationCheckpoint(join(dataDirectory, 'pods'), log)
    this.devices = new DeviceManager(parts, this.holdings, this.#turn)
    const reservedBytes = machine.memoryBytes - quantityValue(allocatableOf(machine).memory!)
    const isAsked = settings.reservedCpus.length > 0 || settings.pinsMemory || settings.topologyPolicy !== 'none'
    this.pinning = isAsked ? new Pinning(settings, () => readTopology(reservedBytes), this.holdings) : undefined
  }

  start(): void {
    const { plugins, log } = this.#parts
    this.devices.start()
    const calls = async () => (await import('./pod-resources.ts')).podResourcesHandlers(this, this.#parts)
    this.#endService = serveGrpc(join(plugins.directory.path, 'pod-resources/kubelet.sock'), calls, log)
    void this.pinning?.enforce(this.#parts)
  }

  async stop(): Promise<void> {
    this.#endService?.()
    await this.devices.stop()
  }

  /** Without devices. */
  allocatable(): Record<string, string> {
    const { machine, settings } = this.#parts
    const plain = allocatableOf(machine)
    const memory = `${Math.max(0, Math.round((quantityValue(plain.memory!) - totalOf(this.#hugePages)) / 1024))}Ki`
    const reserved = settings.reservedCpus.length
    return {
      ...plain,
      ...this.#hugePageAmounts(),
      memory,
      ...(reserved > 0 && { cpu: String(machine.cpus - reserved) }),
    }
  }

  #hugePageAmounts(): Record<string, string> {
    return Object.fromEntries(
      Object.entries(this.#hugePages).map(([name, bytes]) => [name, canonicalQuantity(`${bytes / 1024}Ki`)!]),
    )
  }

  /** Reads the machine and returns a patch for the node's status. `told` is the current status. */
  status(told: NodeStatus | undefined) {
    const { machine } = this.#parts
    const meminfo = readText('/proc/meminfo')
    // The sweep finds pages that were replaced by as many bytes of another size.
    const hasOtherTotal = meminfoBytes(meminfo, 'Hugetlb') !== totalOf(this.#hugePages)
    if (hasOtherTotal || performance.now() - this.#hugePagesReadMs >= sweepMs) {
      this.#hugePages = readHugePages()
      this.#hugePagesReadMs = performance.now()
    }
    const devices = this.devices.counts(Object.keys(told?.capacity ?? {}))
    const swapBytes = meminfoBytes(meminfo, 'SwapTotal')
    return {
      capacity: { ...capacityOf(machine), ...this.#hugePageAmounts(), ...devices.capacity },
      allocatable: { ...this.allocatable(), ...devices.allocatable },
      nodeInfo: { ...machine.info, swap: swapBytes > 0 ? { capacity: swapBytes } : null },
    }
  }

  /** Called before each sandbox creation. Throws HardwareUnavailableError or RejectionError. */
  async admit(pod: Pod): Promise<void> {
    try {
      await this.#assign(pod)
      await this.devices.prepare(pod)
    } catch (error) {
      if (error instanceof RejectionError || error instanceof HardwareUnavailableError) throw error
      throw new HardwareUnavailableError('FailedAllocation', runtimeMessage(error))
    }
  }

  async #assign(pod: Pod): Promise<void> {
    const uid = pod.metadata!.uid!
    const demands = new Map(allContainers(pod).map((container) => [container.name, this.#demandOf(pod, container)]))
    const before = this.holdings.of(uid).holdings
    if (before.length === 0 && ![...demands.values()].some(({ pieces, bytes }) => pieces.length > 0 || bytes)) return
    await this.devices.checkRights(pod)
    await this.#turn.run(async () => {
      const numaNodes = this.pinning?.topology().numaNodes ?? []
      const held = this.holdings.together(uid).holdings
      await this.holdings.change(uid, {
        holdings: await assign(pod, { ...this.#parts.settings, numaNodes, demands, held, before }),
      })
    })
    // Not on every retry: two pods with a failing plugin would wake each other forever.
    if (before.length === 0) this.#parts.changed()
    await this.pinning?.enforce(this.#parts)
  }

  #demandOf(pod: Pod, container: Container): ResourceDemand {
    const { pieces = [], bytes } = (container.resources?.limits && this.pinning?.demandOf(pod, container)) ?? {}
    return { pieces: [...pieces, ...this.devices.piecesOf(pod, container)], bytes }
  }

  /** Adds the allocated hardware to a container's configuration. The pod's own settings take precedence. */
  async equip(pod: Pod, container: Container, config: ContainerConfig): Promise<ContainerConfig> {
    const all = await this.devices.equipmentOf(pod, container)
    const variables = all.flatMap((one) => Object.entries(one.variables ?? {}).map(([key, value]) => ({ key, value })))
    const cdiDevices = all.flatMap(({ cdiNames = [] }) => cdiNames.map((name) => ({ name })))
    return {
      ...config,
      envs: joined('key', config.envs, variables),
      mounts: joined(
        'containerPath',
        config.mounts,
        all.flatMap(({ mounts = [] }) => mounts),
      ),
      devices: joined(
        'containerPath',
        config.devices,
        all.flatMap(({ files = [] }) => files),
      ),
      CDIDevices: joined('name', [], cdiDevices),
      annotations: Object.assign({}, ...all.map(({ annotations }) => annotations), config.annotations),
      linux: { ...config.linux, resources: this.tune(pod, container, config.linux!.resources!) },
    } as ContainerConfig
  }

  /** Adjusts a container's cgroup settings for this node's hardware. */
  tune(pod: Pod, container: Container, resources: LinuxResources): LinuxResources {
    const { settings, machine, facts } = this.#parts
    const tuned = { ...resources, ...this.pinning?.setsOf(pod.metadata!.uid!, container.name) }
    // A quota would only throttle a container that has exclusive CPUs.
    if (this.hasOwnCpus(pod, container)) tuned.cpuQuota = -1n
    if (settings.hasLimitedSwap) {
      const bytes = swapBytesOf(pod, container, { memoryBytes: machine.memoryBytes, swapBytes: readSwapBytes() })
      tuned.unified = { ...tuned.unified, 'memory.swap.max': String(bytes) }
    }
    if (totalOf(this.#hugePages) > 0) {
      const asked = hugePagesIn({ ...pod.spec!.resources?.limits, ...container.resources?.limits })
      tuned.hugepageLimits = Object.keys(this.#hugePages).map((name) => ({
        pageSize: cgroupPageSize(name),
        limit: BigInt(Math.ceil(asked[name] ?? 0)),
      }))
    }
    return facts.limitsMemory ? tuned : withoutMemorySettings(tuned)
  }

  /** Whether the given container, or any container of the pod, has exclusive CPUs. */
  hasOwnCpus(pod: Pod, container?: Container): boolean {
    if (!this.#parts.settings.pinsCpus) return false
    const { holdings } = this.holdings.of(pod.metadata!.uid!)
    return holdings.some((one) => one.resource === 'cpu' && (!container || one.container === container.name))
  }

  /**
   * Called once all containers have stopped, before the pod's directory is removed. Rejects while a driver fails to
   * release its devices.
   */
  async release(uid: string): Promise<void> {
    if (!this.holdings.all.has(uid)) return
    await this.devices.release(uid)
    this.holdings.forget(uid)
    this.#parts.changed()
    await this.pinning?.enforce(this.#parts)
  }
}

/** Of entries with the same key, the first is kept. */
function joined<T>(key: keyof T, own: T[] | undefined, more: T[]): T[] {
  const all = [...(own ?? [])]
  for (const entry of more) if (!all.some((other) => other[key] === entry[key])) all.push(entry)
  return all
}
