import { shuttingDownReason } from '../../../api/object/capabilities.ts'
import { timestamp } from '../../../api/object/time.ts'
import type {
  ContainerImage,
  Node,
  NodeAddress,
  NodeCondition,
  NodeStatus,
  NodeSystemInfo,
} from '../../../api/schema/generated/types/core-v1.ts'
import { skewWarningMs } from '../../../mesh/clock/cluster-clock.ts'
import type { PressureCondition } from '../model/eviction-thresholds.ts'
import { defaultLimits, type NodeLimits } from './flags.ts'

/** The machine's capacity and system information. */
export interface MachineInfo {
  info: NodeSystemInfo
  cpus: number
  memoryBytes: number
  ephemeralStorageBytes: number
  addresses: NodeAddress[]
  hostname: string
  limits?: NodeLimits
}

/** Kept for the agent, containerd and the system: what upstream's kubeReserved would be. */
const reservedMemoryBytes = 256 * 1024 * 1024
const reservedMilliCpu = 100

export function capacityOf(facts: MachineInfo): Record<string, string> {
  return {
    cpu: String(facts.cpus),
    memory: `${Math.floor(facts.memoryBytes / 1024)}Ki`,
    'ephemeral-storage': `${Math.floor(facts.ephemeralStorageBytes / 1024)}Ki`,
    pods: String((facts.limits ?? defaultLimits).maxPods),
  }
}

/** Throws if the flags reserve a whole resource. */
export function allocatableOf(facts: MachineInfo): Record<string, string> {
  const {
    cpu = reservedMilliCpu / 1000,
    memory = Math.min(reservedMemoryBytes, Math.floor(facts.memoryBytes / 4)),
    'ephemeral-storage': storage,
  } = facts.limits?.reserved ?? {}
  const capacity = { cpu: facts.cpus, memory: facts.memoryBytes, 'ephemeral-storage': facts.ephemeralStorageBytes }
  for (const [name, amount] of Object.entries(facts.limits?.reserved ?? {})) {
    if (amount >= capacity[name as keyof typeof capacity])
      throw new Error(`--kube-reserved and --system-reserved leave no ${name} for pods: reserve less`)
  }
  return {
    ...capacityOf(facts),
    cpu: `${facts.cpus * 1000 - Math.round(cpu * 1000)}m`,
    memory: `${Math.floor((facts.memoryBytes - memory) / 1024)}Ki`,
    // As upstream: a tenth is left to the system.
    'ephemeral-storage': String(
      Math.floor(storage === undefined ? facts.ephemeralStorageBytes * 0.9 : facts.ephemeralStorageBytes - storage),
    ),
  }
}

/**
 * The features of the embedded runtime together with the worker. Linux 6.3 is the first that supports ID-mapped tmpfs
 * mounts.
 */
export function embeddedRuntimeFeatures({ info }: MachineInfo, handlers: readonly { name: string }[] = []): NodeStatus {
  const [major = 0, minor = 0] = info.kernelVersion.split('.').map((part) => Number.parseInt(part, 10))
  const isAtLeast = (first: number, second: number) => (major - first || minor - second) >= 0
  const features = { recursiveReadOnlyMounts: isAtLeast(5, 12), userNamespaces: isAtLeast(6, 3) }
  return {
    features: { supplementalGroupsPolicy: true },
    runtimeHandlers: [...['', 'runc'].map((name) => ({ name, features })), ...handlers.map(({ name }) => ({ name }))],
  }
}

/** Labels that the node puts on itself. */
export function nodeLabels(facts: MachineInfo): Record<string, string> {
  const { architecture, operatingSystem } = facts.info
  return {
    'kubernetes.io/hostname': facts.hostname,
    'kubernetes.io/arch': architecture,
    'kubernetes.io/os': operatingSystem,
    'beta.kubernetes.io/arch': architecture,
    'beta.kubernetes.io/os': operatingSystem,
  }
}

export interface Readiness {
  ready: boolean
  /** Why not. */
  message?: string
  /** The server prepares its shutdown. */
  isLeaving?: boolean
}

/**
 * Whether this machine's clock is skewed. `skewMs` is positive if it is ahead, and undefined before any comparison with
 * another node.
 */
export function clockCondition(skewMs: number | undefined): { isSkewed: boolean; message: string } {
  if (skewMs === undefined)
    return { isSkewed: false, message: "the clock has not been compared with another node's yet" }
  if (Math.abs(skewMs) <= skewWarningMs) return { isSkewed: false, message: 'the clock agrees with cluster time' }
  const side = skewMs > 0 ? 'ahead of' : 'behind'
  // After a write under a clock that was ahead, cluster time is what is wrong.
  const remedy =
    skewMs > 0 ? 'correct the clock' : 'correct the clock, or if it is right, correct cluster time: skein time correct'
  return {
    isSkewed: true,
    message: `the clock is ${Math.round(Math.abs(skewMs) / 1000)} s ${side} cluster time, which is used instead: ${remedy}`,
  }
}

function pressureStates(pressure: readonly PressureCondition[]): [string, boolean, string, string][] {
  const isShort = (condition: PressureCondition) => pressure.includes(condition)
  const some = (condition: PressureCondition) => (isShort(condition) ? 'Insufficient' : 'Sufficient')
  const disk = isShort('DiskPressure') ? ['Has', 'has'] : ['HasNo', 'has no']
  return (['MemoryPressure', 'DiskPressure', 'PIDPressure'] as const).map((condition) => {
    if (condition === 'DiskPressure') {
      return [condition, isShort(condition), `Kubelet${disk[0]}DiskPressure`, `kubelet ${disk[1]} disk pressure`]
    }
    const what = condition === 'MemoryPressure' ? ['Memory', 'memory'] : ['PID', 'PID']
    const message = `kubelet has ${some(condition).toLowerCase()} ${what[1]} available`
    return [condition, isShort(condition), `KubeletHas${some(condition)}${what[0]}`, message]
  })
}

/**
 * The Node conditions, as the kubelet writes them. The Lease is the heartbeat, so timestamps change only when a
 * condition does.
 */
export function nodeConditions(
  known: readonly NodeCondition[],
  readiness: Readiness,
  nowMs: number,
  skewMs: number | undefined,
  pressure: readonly PressureCondition[] = [],
): NodeCondition[] {
  const clock = clockCondition(skewMs)
  const states: [string, boolean, string, string][] = [
    ...pressureStates(pressure),
    ['ClockSkew', clock.isSkewed, clock.isSkewed ? 'ClockIsWrong' : 'ClockIsRight', clock.message],
    readiness.ready
      ? ['Ready', true, readiness.isLeaving ? shuttingDownReason : 'KubeletReady', 'kubelet is posting ready status']
      : ['Ready', false, 'KubeletNotReady', readiness.message ?? 'container runtime not ready'],
  ]
  return states.map(([type, isTrue, reason, message]) => {
    const status = isTrue ? 'True' : 'False'
    const before = known.find((condition) => condition.type === type)
    const now = timestamp(nowMs)
    const lastTransitionTime = before?.status === status ? (before.lastTransitionTime ?? now) : now
    return { type, status, reason, message, lastHeartbeatTime: now, lastTransitionTime }
  })
}

/** The images for the Node's status, largest first. The order is deterministic, because every change causes a write. */
export function nodeImages(
  list: readonly { repoTags: string[]; repoDigests: string[]; size: bigint }[],
): ContainerImage[] {
  return list
    .map(({ repoTags, repoDigests, size }) => ({
      names: [...repoDigests.toSorted(), ...repoTags.toSorted()],
      sizeBytes: Number(size),
    }))
    .sort((a, b) => b.sizeBytes - a.sizeBytes || a.names.join().localeCompare(b.names.join()))
}

/** A new node's object; `podCIDR` is what its pods get their addresses from. */
export function newNode(name: string, facts: MachineInfo, podCIDRs: string[]): Node {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: nodeLabels(facts) },
    spec: { podCIDR: podCIDRs[0], podCIDRs },
  }
}
