import { Code } from '@connectrpc/connect'
import type { Client } from '../../../api/client/client.ts'
import { isReason } from '../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import { configmaps, runtimeclasses, secrets } from '../../../api/schema/generated/resources.ts'
import type { Container, EphemeralContainer, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { containerConfig, sandboxConfig } from '../container-config/configuration.ts'
import { podDns, podHostname } from '../container-config/dns.ts'
import { containerEnvironment, environmentReferences } from '../container-config/environment.ts'
import { hostDevices } from '../container-config/host-devices.ts'
import { dropImageGroups } from '../container-config/process-user.ts'
import { sharedNetworkOf } from '../container-config/shared-network.ts'
import { withStopSignal } from '../container-config/stop-signal.ts'
import { type UserRange, userRangeOf } from '../container-config/user-namespace.ts'
import type { FieldContext } from '../model/downward-api.ts'
import { type ContainerState, latest, type SandboxState } from '../model/state.ts'
import { isCode, runtimeMessage } from '../runtime/connection.ts'
import type { SandboxConfig } from '../runtime/cri-types.ts'
import { readInVolume } from '../volume/filesystem/sub-path.ts'
import { mapMounts } from '../volume/id-mapped-mounts.ts'
import { containerDevices, containerMounts, subPathsOf } from '../volume/mounts.ts'
import type { VolumePaths } from '../volume/pod-volumes.ts'
import type { WorkerContext } from './context/worker-context.ts'
import { lastRestartAllMs } from './plan/restart.ts'

/** Why a container could not be started; `reason` is what its status shows. */
export class StartError extends Error {
  override readonly name = 'StartError'
  constructor(
    readonly reason: 'CreateContainerConfigError' | 'CreateContainerError' | 'RunContainerError',
    message: string,
  ) {
    super(message)
  }
}

export function fieldContext(parts: WorkerContext, pod: Pod, sandbox: SandboxState | undefined): FieldContext {
  const podIPs = pod.spec!.hostNetwork ? parts.hostIPs : (sandbox?.ips ?? [])
  return { hostIPs: parts.hostIPs, podIPs, allocatable: parts.allocatable() }
}

export function generateSandboxConfig(parts: WorkerContext, pod: Pod, attempt: number): SandboxConfig {
  return sandboxConfig(pod, {
    attempt,
    hostname: podHostname(pod, parts.dns.domain).hostname,
    logDirectory: parts.logs.folderOf(pod),
    cgroupParent: parts.cgroups.parentOf(pod),
    users: usersOf(parts, pod),
    dns: podDns(pod, parts.dns, parts.hostDns()),
  })
}

/** Undefined for pods that have the host's. */
function usersOf({ volumes }: WorkerContext, pod: Pod): UserRange | undefined {
  return pod.spec!.hostUsers === false ? userRangeOf(volumes.directory, pod.metadata!.uid!) : undefined
}

export interface StartSettings {
  attempt: number
  sandbox: SandboxState
  imageRef: string
  volumes: VolumePaths
  /** All that the pod has. */
  containers: readonly ContainerState[]
  /** Called between making and starting it. */
  created(containerId: string): void
}

/** Creates and starts a container; resolves to its ID. Throws StartError. */
export async function startContainer(
  parts: WorkerContext,
  pod: Pod,
  container: Container,
  settings: StartSettings,
): Promise<string> {
  const { attempt, sandbox } = settings
  const { runtime } = parts.connection
  const { config, network } = await prepare(parts, pod, container, settings)
  const sandboxConfiguration = generateSandboxConfig(parts, pod, sandbox.attempt)
  let containerId: string
  try {
    await parts.policiesStand(pod)
    const request = { podSandboxId: sandbox.id, config, sandboxConfig: sandboxConfiguration }
    containerId = (await runtime.createContainer(request, { timeoutMs: 120_000 })).containerId
    if (parts.hasOwnRuntime) await dropImageGroups(parts.connection, pod, containerId)
    await network?.join(containerId)
  } catch (error) {
    // The name is kept by a call that is still under way: whoever asked for it ended.
    if (isCode(error, Code.AlreadyExists)) await Bun.sleep(200)
    throw new StartError('CreateContainerError', runtimeMessage(error))
  }
  settings.created(containerId)
  try {
    await runtime.startContainer({ containerId }, { timeoutMs: 120_000 })
    await network?.confirm(containerId)
  } catch (error) {
    throw new StartError('RunContainerError', runtimeMessage(error))
  }
  // Processors may have become another's own while it was made.
  await parts.hardware.pinning?.enforce(parts)
  parts.log.debug('container started', { pod: pod.metadata!.name, container: container.name, attempt })
  return containerId
}

async function prepare(parts: WorkerContext, pod: Pod, container: Container, settings: StartSettings) {
  const { attempt, sandbox, imageRef, volumes } = settings
  try {
    const bypass = pod.spec!.hostNetwork ? undefined : parts.policyBypass?.(settings.sandbox.ips)
    if (bypass !== undefined) throw new Error(bypass)
    const image = await parts.images.find(imageRef)
    const fields = fieldContext(parts, pod, sandbox)
    const environment = await readEnvironment(parts, pod, container, { fields, volumes })
    const users = usersOf(parts, pod)
    const directory = parts.volumes.directoryOf(pod.metadata!.uid!)
    const network = await sharedNetworkOf(parts.connection, pod)
    const passed = await hostDevices(pod, container)
    const mounts = await containerMounts(pod, passed.container, {
      attempt,
      directory,
      volumes,
      environment,
      podIPs: fields.podIPs,
      name: podHostname(pod, parts.dns.domain),
    })
    const mapped = { folder: subPathsOf(directory, '..users', container.name), attempt, sandboxId: sandbox.id }
    const config = containerConfig(pod, container, {
      attempt,
      imageRef,
      imageUser: image?.user ?? {},
      targetId: targetOf(container, settings.containers),
      afterMs: lastRestartAllMs(pod, settings.containers),
      environment,
      mounts: users === undefined ? mounts : await mapMounts(parts.connection, mounts, mapped),
      users,
      devices: [...containerDevices(container, volumes), ...passed.devices],
      memoryCapacityBytes: parts.memoryCapacityBytes,
      cgroupVersion: parts.cgroupVersion,
      limitsSwap: parts.limitsSwap,
    })
    Object.assign(config.labels!, network?.labels)
    return { config: withStopSignal(await parts.hardware.equip(pod, container, config), pod), network }
  } catch (error) {
    throw new StartError('CreateContainerConfigError', runtimeMessage(error))
  }
}

/** Upstream: getTargetID. */
function targetOf(container: Container, containers: readonly ContainerState[]): string | undefined {
  const { targetContainerName: name } = container as EphemeralContainer
  if (!name) return undefined
  const target = latest(containers, name)
  if (target?.state !== 'running') throw new Error(`unable to find target container ${name}`)
  return target.id
}

/** Of a file that variables come from. */
const maxFileBytes = 1_000_000

async function readEnvironment(
  parts: WorkerContext,
  pod: Pod,
  container: Container,
  { fields, volumes }: { fields: FieldContext; volumes: VolumePaths },
) {
  const namespace = pod.metadata!.namespace!
  const references = environmentReferences(container)
  const [configMaps, secretObjects] = await Promise.all([
    readAll(parts.client, configmaps, namespace, references.configMaps),
    readAll(parts.client, secrets, namespace, references.secrets),
  ])
  const file = (volume: string, path: string) => {
    const found = volumes.get(volume)
    if (!found) throw new Error(`cannot find the volume "${volume}" referenced by FileKeyRef`)
    return readInVolume(found.path, path, maxFileBytes)
  }
  const sources = { configMaps, secrets: secretObjects, services: parts.services(), fields, file }
  return containerEnvironment(pod, container, sources)
}

/**
 * The runtime handler of the pod's RuntimeClass; empty for the default handler. Never falls back to another handler.
 */
export async function runtimeHandlerOf(client: Client, pod: Pod): Promise<string> {
  const { runtimeClassName: name } = pod.spec!
  if (!name) return ''
  const found = (await readAll(client, runtimeclasses, undefined, [name])).get(name)
  if (found === undefined) throw new Error(`failed to get RuntimeClass: runtimeclasses.node.k8s.io "${name}" not found`)
  return found.handler
}

/** Reads objects by name from this node's local state; undefined for a missing object. */
export async function readAll<T extends KubernetesObject>(
  client: Client,
  ref: ResourceRef<T>,
  namespace: string | undefined,
  names: Iterable<string>,
): Promise<Map<string, T | undefined>> {
  const entries = [...names].map(async (name): Promise<[string, T | undefined]> => {
    try {
      return [name, await client.resource(ref, namespace).get(name, { resourceVersion: '0' })]
    } catch (error) {
      if (isReason(error, 'NotFound')) return [name, undefined]
      throw error
    }
  })
  return new Map(await Promise.all(entries))
}
