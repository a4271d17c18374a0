import type { Client } from '../../../../api/client/client.ts'
import type { EventRecorder } from '../../../../api/client/event/event-recorder.ts'
import type { BranchState } from '../../../../api/client/site-switch.ts'
import type { Pod, PodStatus, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { PodGates } from '../../../framework/state/pod-gates.ts'
import type { ClusterDns, DnsConfiguration } from '../../container-config/dns.ts'
import type { HardwareManager } from '../../hardware/hardware-manager.ts'
import type { Images } from '../../image/images.ts'
import type { PullRecords } from '../../image/pull-records.ts'
import type { PodLogs } from '../../log/pod-logs.ts'
import type { PressureCondition } from '../../model/eviction-thresholds.ts'
import type { ContainerState } from '../../model/state.ts'
import type { PluginRegistry } from '../../plugin/plugin-registry.ts'
import type { Prober } from '../../probe/prober.ts'
import type { PodCgroups } from '../../runtime/cgroup.ts'
import type { RuntimeConnection } from '../../runtime/connection.ts'
import type { PodVolumes } from '../../volume/pod-volumes.ts'
import type { HostPorts } from '../admission/host-ports.ts'
import type { CreationQueue } from './creation-queue.ts'
import type { SharedShims } from './shared-shims.ts'

/** The services and node settings shared by all pods of a worker. */
export interface WorkerContext {
  client: Client
  /** See WorkerOptions. */
  branch?: BranchState
  podGates?: PodGates
  isEdge?: boolean
  connection: RuntimeConnection
  cgroups: PodCgroups
  cgroupVersion: 1 | 2
  /** See HostCapabilities. */
  limitsSwap: boolean
  /** The runtime supports user namespaces, and this process can create ID-mapped volume mounts. */
  userNamespaces: boolean
  /** The host has SELinux, and the runtime does not use it. */
  lacksSelinux: boolean
  /** The runtime is the embedded containerd. */
  hasOwnRuntime: boolean
  hardware: HardwareManager
  /** The server is about to power off or reboot. */
  isLeaving?: boolean
  /** The same, once an explicit grace period has begun: the node is not ready, and rejects pods. */
  isShuttingDown?: boolean
  /** Why the container runtime is not ready, and the monotonic times of the first and last failed check. */
  runtimeFailure?: { message?: string; sinceMs: number; seenMs: number }
  /** The runtime has failed to start a container of this image, or without an ID a sandbox. */
  startFailed(imageId?: string): void
  images: Images
  pullRecords: PullRecords
  volumes: PodVolumes
  /** Drivers of storage and devices. */
  plugins: PluginRegistry
  events: EventRecorder
  prober: Prober
  clock: Clock
  log: Logger
  nodeName: string
  /** The node's addresses as pods see them. */
  hostIPs: readonly string[]
  dns: ClusterDns
  hostDns(): DnsConfiguration
  logs: PodLogs
  hostPorts: HostPorts
  memoryCapacityBytes: number
  /** See WorkerOptions. */
  unsafeSysctls: readonly string[]
  allocatable(): Readonly<Record<string, string>>
  /** The node's current pressure conditions. */
  pressure: {
    conditions: readonly PressureCondition[]
    /** Why this pod must not start, although others may. */
    refusal(pod: Pod): string | undefined
  }
  /** All services that this node knows. */
  services(): Service[]
  /** See WorkerOptions. */
  podStatus(pod: Pod, status: PodStatus | undefined): void
  /** See WorkerOptions. */
  containerCrashed?(pod: Pod, container: ContainerState): void
  /** See WorkerOptions. */
  policiesStand(pod: Pod): Promise<void>
  /** Why NetworkPolicies would miss a pod with these addresses. */
  policyBypass?(podIps: readonly string[]): string | undefined
  /** Limits how many sandboxes and containers are created concurrently. */
  creation: CreationQueue
  shims: SharedShims
}
