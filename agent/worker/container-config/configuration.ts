import type { MessageInitShape } from '@bufbuild/protobuf'
import type { Container, Pod, ResourceRequirements } from '../../../api/schema/generated/types/core-v1.ts'
import { textsOf } from '../../../api/schema/quota/amounts.ts'
import { podLimits, podRequests } from '../../../api/schema/quota/pod-resources.ts'
import { containerSizeOf } from '../model/pod-size.ts'
import { cpuAndMemory, oomScoreAdjust } from '../model/resources.ts'
import { processLimitBytes, SizeBudget } from '../model/size-budget.ts'
import { expand } from '../model/variable-expansion.ts'
import type { ContainerConfig, Device, LinuxResources, Mount, SandboxConfig } from '../runtime/cri-types.ts'
import { type PortMappingSchema, Protocol } from '../runtime/generated/cri/api_pb.ts'
import { afterAnnotation, imageAnnotation, podLabels, sizeAnnotation } from '../runtime/pod-state.ts'
import type { DnsConfiguration } from './dns.ts'
import { containerSecurity, type ImageUser, sandboxSecurity } from './security-context.ts'
import type { UserRange } from './user-namespace.ts'

/** The inputs of a sandbox's configuration besides the Pod object. */
export interface SandboxSettings {
  attempt: number
  hostname: string
  /** An absolute path that contains one directory per container. */
  logDirectory: string
  cgroupParent: string
  users?: UserRange
  dns: DnsConfiguration
}

function labelsOf(pod: Pod): Record<string, string> {
  const { name, namespace, uid } = pod.metadata!
  return { [podLabels.name]: name!, [podLabels.namespace]: namespace!, [podLabels.uid]: uid! }
}

/**
 * Builds the CRI sandbox configuration. The runtime keeps name, UID, namespace and attempt unique, so a sandbox cannot
 * be created twice.
 */
export function sandboxConfig(pod: Pod, settings: SandboxSettings): SandboxConfig {
  const { name, namespace, uid, labels } = pod.metadata!
  const sysctls = Object.fromEntries(
    (pod.spec!.securityContext?.sysctls ?? []).map(({ name: key, value }) => [key, value]),
  )
  return {
    metadata: { name, namespace, uid, attempt: settings.attempt },
    // containerd rejects a hostname for pods on the host network.
    hostname: pod.spec!.hostNetwork ? '' : settings.hostname,
    logDirectory: settings.logDirectory,
    dnsConfig: settings.dns,
    labels: { ...labels, ...labelsOf(pod) },
    annotations: bandwidthAnnotations(pod),
    portMappings: portMappings(pod),
    linux: {
      cgroupParent: settings.cgroupParent,
      securityContext: sandboxSecurity(pod, settings.users),
      sysctls,
      ...sandboxResources(pod),
    },
  }
}

/** The runtime passes these to the CNI plugin `bandwidth`. Other annotations would only enlarge every sandbox listing. */
function bandwidthAnnotations({ metadata }: Pod): Record<string, string> {
  const names = ['kubernetes.io/ingress-bandwidth', 'kubernetes.io/egress-bandwidth']
  return Object.fromEntries(Object.entries(metadata!.annotations ?? {}).filter(([name]) => names.includes(name)))
}

/** The total container resources and the overhead, which VM-based runtimes use to size the sandbox. */
function sandboxResources({ spec }: Pod) {
  // Without the status, so that a pod being resized counts with its desired resources.
  const pod = { spec }
  const whole = { requests: textsOf(podRequests(pod, false)), limits: textsOf(podLimits(pod, false)) }
  const { overhead } = spec!
  return {
    resources: linuxResources(whole),
    overhead: overhead && linuxResources({ requests: overhead, limits: overhead }),
  }
}

/** Duplicate port names in a container, which an older API server may have accepted, are skipped. */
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

/** The node's properties that affect a container's cgroup settings. */
export interface NodeResources {
  /** For the OOM score. */
  memoryCapacityBytes: number
  cgroupVersion: 1 | 2
  /** The kernel can limit a cgroup's swap. */
  limitsSwap: boolean
}

export interface ContainerSettings extends NodeResources {
  attempt: number
  imageRef: string
  imageUser: ImageUser
  /** The ID of the container whose process namespace an ephemeral container joins. */
  targetId?: string
  /** See `ContainerState.afterMs`. */
  afterMs?: number
  users?: UserRange
  environment: Map<string, string>
  mounts: Mount[]
  devices: Device[]
}

/** How long systemd waits for a container when the machine shuts down. Its own default is 90 s. */
const shutdownSeconds = ({ spec }: Pod): number => Math.min(90, Math.max(2, spec!.terminationGracePeriodSeconds ?? 30))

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
      'org.systemd.property.TimeoutStopUSec': `uint64 ${shutdownSeconds(pod) * 1e6}`,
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

function linuxResources(resources: ResourceRequirements) {
  const { cpuShares, cpuQuotaMicros, cpuPeriodMicros, memoryLimitBytes } = cpuAndMemory(resources)
  return {
    cpuShares: BigInt(cpuShares),
    cpuPeriod: BigInt(cpuPeriodMicros),
    cpuQuota: BigInt(cpuQuotaMicros ?? 0),
    memoryLimitInBytes: BigInt(memoryLimitBytes ?? 0),
  } satisfies LinuxResources
}

/** A container's cgroup settings, for creation and for updates while it runs. */
export function containerResources(
  pod: Pod,
  container: Container,
  { memoryCapacityBytes, cgroupVersion, limitsSwap }: NodeResources,
): LinuxResources {
  const { requests, limits } = container.resources ?? {}
  // Programs look at their own cgroup to see what they may use.
  const resources = linuxResources({ requests, limits: { ...pod.spec!.resources?.limits, ...limits } })
  const result = { ...resources, oomScoreAdj: BigInt(oomScoreAdjust(pod, container, memoryCapacityBytes)) }
  // Swap is disabled. In cgroup v1 the limit covers memory and swap together.
  if (cgroupVersion === 1) return { ...result, memorySwapLimitInBytes: limitsSwap ? resources.memoryLimitInBytes : 0n }
  // As upstream, an OOM kill stops all processes of the container.
  return { ...result, unified: { 'memory.oom.group': '1', ...(limitsSwap && { 'memory.swap.max': '0' }) } }
}
