import type { MessageInitShape } from '@bufbuild/protobuf'
import type { Container, Pod, ResourceRequirements } from '../../../api/schema/generated/types/core-v1.ts'
import { textsOf } from '../../../api/schema/quota/amounts.ts'
import { podLimits, podRequests } from '../../../api/schema/quota/pod-resources.ts'
import { containerSizeOf } from '../model/pod-size.ts'
import { cpuAndMemory, oomScoreAdjust } from '../model/resources.ts'
import { processLimitBytes, SizeBudget } from '../model/size-budget.ts'
import { expand } from '../model/variable-expansion.ts'
import {
  type ContainerConfigSchema,
  type DeviceSchema,
  type LinuxContainerResourcesSchema,
  type MountSchema,
  type PodSandboxConfigSchema,
  type PortMappingSchema,
  Protocol,
} from '../runtime/generated/cri/api_pb.ts'
import { afterAnnotation, imageAnnotation, podLabels, sizeAnnotation } from '../runtime/pod-state.ts'
import type { DnsConfiguration } from './dns.ts'
import { containerSecurity, type ImageUser, sandboxSecurity } from './security-context.ts'
import type { UserRange } from './user-namespace.ts'

export type SandboxConfig = MessageInitShape<typeof PodSandboxConfigSchema>
export type ContainerConfig = MessageInitShape<typeof ContainerConfigSchema>
export type Mount = MessageInitShape<typeof MountSchema>
export type Device = MessageInitShape<typeof DeviceSchema>

/** What a pod's sandbox needs beyond the object. */
export interface SandboxSettings {
  attempt: number
  hostname: string
  /** Absolute; holds one folder a container. */
  logDirectory: string
  cgroupParent: string
  users?: UserRange
  dns: DnsConfiguration
}

function labelsOf(pod: Pod): Record<string, string> {
  const { name, namespace, uid } = pod.metadata!
  return { [podLabels.name]: name!, [podLabels.namespace]: namespace!, [podLabels.uid]: uid! }
}

/** The runtime keeps the name, uid, namespace and attempt unique: the same sandbox cannot be made twice. */
export function sandboxConfig(pod: Pod, settings: SandboxSettings): SandboxConfig {
  const { name, namespace, uid, labels } = pod.metadata!
  const sysctls = Object.fromEntries(
    (pod.spec!.securityContext?.sysctls ?? []).map(({ name: key, value }) => [key, value]),
  )
  return {
    metadata: { name, namespace, uid, attempt: settings.attempt },
    // containerd refuses a hostname for pods that have the host's.
    hostname: pod.spec!.hostNetwork ? '' : settings.hostname,
    logDirectory: settings.logDirectory,
    dnsConfig: settings.dns,
    labels: { ...labels, ...labelsOf(pod) },
    portMappings: portMappings(pod),
    linux: {
      cgroupParent: settings.cgroupParent,
      securityContext: sandboxSecurity(pod, settings.users),
      sysctls,
      ...sandboxResources(pod),
    },
  }
}

/** What a runtime with machines of its own makes them for: what all containers need together, and what it needs beside them. */
function sandboxResources({ spec }: Pod) {
  // Of a pod that is resized, what it is to have.
  const pod = { spec }
  const whole = { requests: textsOf(podRequests(pod, false)), limits: textsOf(podLimits(pod, false)) }
  const { overhead } = spec!
  return {
    resources: linuxResources(whole),
    overhead: overhead && linuxResources({ requests: overhead, limits: overhead }),
  }
}

/** A name stands for one port of a container, whatever an older API server took. */
function portMappings({ spec }: Pod): MessageInitShape<typeof PortMappingSchema>[] {
  return spec!.containers.flatMap(({ ports = [] }) =>
    ports
      .filter(({ name }, i) => !name || ports.findIndex((other) => other.name === name) === i)
      .map(({ hostIP, hostPort, containerPort, protocol = 'TCP' }) => ({
        hostIp: hostIP ?? '',
        hostPort: hostPort ?? 0,
        containerPort,
        protocol: Protocol[protocol as keyof typeof Protocol],
      })),
  )
}

/** Of the node. */
export interface NodeResources {
  /** For the OOM score. */
  memoryCapacityBytes: number
  cgroupVersion: 1 | 2
  /** The kernel can bound what a cgroup swaps. */
  limitsSwap: boolean
}

export interface ContainerSettings extends NodeResources {
  attempt: number
  imageRef: string
  imageUser: ImageUser
  /** Of the container whose processes an ephemeral one sees. */
  targetId?: string
  /** See `ContainerState.afterMs`. */
  afterMs?: number
  users?: UserRange
  environment: Map<string, string>
  mounts: Mount[]
  devices: Device[]
}

export function containerConfig(pod: Pod, container: Container, settings: ContainerSettings): ContainerConfig {
  const { environment, attempt } = settings
  const subject = `the expanded command and args of container ${container.name}`
  const budget = new SizeBudget(processLimitBytes(pod), subject, 'pass large values in a volume')
  const expanded = (words: string[] | undefined) => (words ?? []).map((word) => expand(word, environment, budget))
  return {
    metadata: { name: container.name, attempt },
    image: { image: settings.imageRef, userSpecifiedImage: container.image ?? '' },
    command: expanded(container.command),
    args: expanded(container.args),
    workingDir: container.workingDir ?? '',
    envs: [...environment].map(([key, value]) => ({ key, value })),
    mounts: settings.mounts,
    devices: settings.devices,
    labels: { ...labelsOf(pod), [podLabels.container]: container.name },
    annotations: {
      'io.kubernetes.container.restartCount': String(attempt),
      'io.kubernetes.container.terminationMessagePath': container.terminationMessagePath ?? '/dev/termination-log',
      'io.kubernetes.container.terminationMessagePolicy': container.terminationMessagePolicy ?? 'File',
      ...(settings.afterMs !== undefined && { [afterAnnotation]: String(settings.afterMs) }),
      [imageAnnotation]: container.image ?? '',
      [sizeAnnotation]: JSON.stringify(containerSizeOf(pod, container)),
      'io.kubernetes.pod.terminationGracePeriod': String(pod.spec!.terminationGracePeriodSeconds ?? 30),
    },
    logPath: `${container.name}/${attempt}.log`,
    stdin: container.stdin ?? false,
    stdinOnce: container.stdinOnce ?? false,
    tty: container.tty ?? false,
    linux: {
      resources: containerResources(pod, container, settings),
      securityContext: containerSecurity(pod, container, settings.imageUser, settings),
    },
  }
}

export type LinuxResources = MessageInitShape<typeof LinuxContainerResourcesSchema>

function linuxResources(resources: ResourceRequirements) {
  const { cpuShares, cpuQuotaMicros, cpuPeriodMicros, memoryLimitBytes } = cpuAndMemory(resources)
  return {
    cpuShares: BigInt(cpuShares),
    cpuPeriod: BigInt(cpuPeriodMicros),
    cpuQuota: BigInt(cpuQuotaMicros ?? 0),
    memoryLimitInBytes: BigInt(memoryLimitBytes ?? 0),
  } satisfies LinuxResources
}

/** What a container's own cgroup gets; the runtime takes the same for one that runs. */
export function containerResources(
  pod: Pod,
  container: Container,
  { memoryCapacityBytes, cgroupVersion, limitsSwap }: NodeResources,
): LinuxResources {
  const { requests, limits } = container.resources ?? {}
  // Programs look at their own cgroup to see what they may use.
  const resources = linuxResources({ requests, limits: { ...pod.spec!.resources?.limits, ...limits } })
  const result = { ...resources, oomScoreAdj: BigInt(oomScoreAdjust(pod, container, memoryCapacityBytes)) }
  // No container swaps. With version 1 the bound is that of both together.
  if (cgroupVersion === 1) return { ...result, memorySwapLimitInBytes: limitsSwap ? resources.memoryLimitInBytes : 0n }
  // As upstream: a container dies as a whole.
  return { ...result, unified: { 'memory.oom.group': '1', ...(limitsSwap && { 'memory.swap.max': '0' }) } }
}
