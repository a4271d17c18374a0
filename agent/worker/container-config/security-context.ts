import { existsSync, readdirSync } from 'node:fs'
import type { MessageInitShape } from '@bufbuild/protobuf'
import type { Container, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { allContainers } from '../model/state.ts'
import {
  type LinuxContainerSecurityContextSchema,
  type LinuxSandboxSecurityContextSchema,
  NamespaceMode,
  SecurityProfile_ProfileType,
  SupplementalGroupsPolicy,
} from '../runtime/generated/cri/api_pb.ts'
import { appArmor } from './app-armor.ts'
import { seccomp } from './seccomp.ts'
import { SecurityError } from './security-error.ts'
import type { UserRange } from './user-namespace.ts'

type ContainerSecurity = MessageInitShape<typeof LinuxContainerSecurityContextSchema>
type SandboxSecurity = MessageInitShape<typeof LinuxSandboxSecurityContextSchema>

/** The user configured in an image. */
export interface ImageUser {
  uid?: number
  username?: string
}

/**
 * As upstream, which follows Docker. Each CPU's `thermal_throttle` is masked because it leaks other workloads'
 * activity. The list is also sent for privileged containers, for which the runtime ignores it.
 */
const maskedPaths = [
  '/proc/asound',
  '/proc/acpi',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
  ...readdirSync('/sys/devices/system/cpu')
    .filter((name) => /^cpu\d+$/.test(name))
    .map((name) => `/sys/devices/system/cpu/${name}/thermal_throttle`)
    .filter((path) => existsSync(path)),
]
const readonlyPaths = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger']

const id = (value: number | undefined) => (value === undefined ? undefined : { value: BigInt(value) })

function namespaces(pod: Pod, users: UserRange | undefined) {
  const { hostNetwork, hostPID, hostIPC, shareProcessNamespace } = pod.spec!
  return {
    network: hostNetwork ? NamespaceMode.NODE : NamespaceMode.POD,
    pid: hostPID ? NamespaceMode.NODE : shareProcessNamespace ? NamespaceMode.POD : NamespaceMode.CONTAINER,
    ipc: hostIPC ? NamespaceMode.NODE : NamespaceMode.POD,
    usernsOptions: users && userNamespace(users),
  }
}

function userNamespace({ firstId, count }: UserRange) {
  const mapping = { containerId: 0, hostId: firstId, length: count }
  return { mode: NamespaceMode.POD, uids: [mapping], gids: [mapping] }
}

export function supplementalGroups(pod: Pod): bigint[] {
  const { fsGroup, supplementalGroups: groups = [] } = pod.spec!.securityContext ?? {}
  return [...(fsGroup === undefined ? [] : [fsGroup]), ...groups].map(BigInt)
}

function groupsPolicy(pod: Pod): SupplementalGroupsPolicy {
  const policy = pod.spec!.securityContext?.supplementalGroupsPolicy
  return policy === 'Strict' ? SupplementalGroupsPolicy.Strict : SupplementalGroupsPolicy.Merge
}

/**
 * Includes ephemeral containers, because the runtime checks each container against the sandbox configuration sent with
 * it.
 */
function isPrivileged(pod: Pod): boolean {
  return allContainers(pod).some(({ securityContext }) => securityContext?.privileged)
}

/** @param users the pod's ID range, if it has a user namespace */
export function sandboxSecurity(pod: Pod, users?: UserRange): SandboxSecurity {
  const context = pod.spec!.securityContext ?? {}
  return {
    namespaceOptions: namespaces(pod, users),
    runAsUser: id(context.runAsUser),
    runAsGroup: context.runAsUser === undefined ? undefined : id(context.runAsGroup),
    supplementalGroups: supplementalGroups(pod),
    supplementalGroupsPolicy: groupsPolicy(pod),
    privileged: isPrivileged(pod),
    selinuxOptions: context.seLinuxOptions,
    seccomp: { profileType: SecurityProfile_ProfileType.RuntimeDefault },
  }
}

/**
 * The effective security context: the container's settings override the pod's, which override the image's. Upstream:
 * determineEffectiveSecurityContext.
 * @param targetId the container whose process namespace an ephemeral container joins
 * @param users the pod's ID range, if it has a user namespace
 */
export function containerSecurity(
  pod: Pod,
  container: Container,
  image: ImageUser,
  { targetId, users }: { targetId?: string; users?: UserRange } = {},
): ContainerSecurity {
  const spaces = namespaces(pod, users)
  const shared = pod.spec!.securityContext ?? {}
  const own = container.securityContext ?? {}
  const user = own.runAsUser ?? shared.runAsUser
  // An image without a user runs as root. This is explicit because the runtime accepts a group only together with a
  // user.
  const uid = user ?? image.uid ?? (image.username ? undefined : 0)
  if (own.runAsNonRoot ?? shared.runAsNonRoot) refuseRoot(container, user, image)
  const username = uid === undefined ? image.username : undefined
  const group = own.runAsGroup ?? shared.runAsGroup
  // The API rejects this now, but the pod may have been stored earlier. /proc/sys belongs to the host.
  const isUnmasked = own.procMount === 'Unmasked'
  if (isUnmasked && !own.privileged && users === undefined)
    throw new SecurityError('`hostUsers` must be false to use `Unmasked`')
  return {
    namespaceOptions: targetId === undefined ? spaces : { ...spaces, pid: NamespaceMode.TARGET, targetId },
    privileged: own.privileged ?? false,
    runAsUser: id(uid),
    runAsUsername: username ?? '',
    runAsGroup: id(group),
    readonlyRootfs: own.readOnlyRootFilesystem ?? false,
    noNewPrivs: own.allowPrivilegeEscalation === false,
    supplementalGroups: supplementalGroups(pod),
    supplementalGroupsPolicy: groupsPolicy(pod),
    capabilities: { addCapabilities: own.capabilities?.add ?? [], dropCapabilities: own.capabilities?.drop ?? [] },
    maskedPaths: isUnmasked ? [] : maskedPaths,
    readonlyPaths: isUnmasked ? [] : readonlyPaths,
    apparmor: own.privileged ? undefined : appArmor(pod, container),
    selinuxOptions: own.seLinuxOptions ?? shared.seLinuxOptions,
    seccomp: seccomp(own.privileged ? undefined : (own.seccompProfile ?? shared.seccompProfile)),
  }
}

function refuseRoot(container: Container, user: number | undefined, image: ImageUser): void {
  if (user === 0) throw new SecurityError("container's runAsUser breaks non-root policy")
  if (user !== undefined) return
  if (image.uid === 0) throw new SecurityError('container has runAsNonRoot and image will run as root')
  if (image.uid === undefined && image.username) {
    throw new SecurityError(
      `container ${container.name} has runAsNonRoot and image has non-numeric user (${image.username}), ` +
        'cannot verify user is non-root',
    )
  }
  if (image.uid === undefined) throw new SecurityError('container has runAsNonRoot and image will run as root')
}
