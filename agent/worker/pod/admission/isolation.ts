import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { allContainers } from '../../model/state.ts'
import { sysctlRejection } from './sysctls.ts'

/** A pod that this node does not take. */
export class RejectionError extends Error {
  override readonly name = 'RejectionError'
  /** @param reason of its event, as upstream's kubelet has it */
  constructor(
    readonly reason: string,
    message: string,
  ) {
    super(message)
  }
}

/** A pod needs hardware that may yet come, or become free. */
export class HardwareUnavailableError extends Error {
  override readonly name = 'WaitError'
  /** Of its event. */
  readonly reason: string

  constructor(reason: string, message: string) {
    super(message)
    this.reason = reason
  }
}

/**
 * Whether a pod that this node does not take fails, as upstream, or waits for the node to change. Of a ReplicaSet, Job or
 * DaemonSet it waits: another would be made at once, only to fail as well, several a second for ever.
 */
export function failsWhenRejected({ metadata, status }: Pod): boolean {
  const owner = metadata!.ownerReferences?.find(({ controller }) => controller)
  return status?.phase === 'Pending' && (owner === undefined || owner.kind === 'StatefulSet')
}

/** What a node lets pods have beyond what every node does. */
export interface IsolationSupport {
  /** The container runtime can apply it. */
  supplementalGroupsPolicy: boolean
  /** The container runtime can give pods users of their own. */
  userNamespaces: boolean
  /** Those that whoever runs the node allows beside the safe ones, e.g. `net.ipv4.*`. */
  sysctls: readonly string[]
}

/**
 * Throws, in the kubelet's words and mostly a RejectionError, for a pod that wants to be kept apart in a way that this node does not
 * offer, or to change what is not its own: it must not run as if it had been given that.
 */
export function checkIsolation(pod: Pod, offer: IsolationSupport): void {
  const { hostUsers, os, securityContext = {} } = pod.spec!
  if (os !== undefined && os.name !== 'linux')
    throw new RejectionError('PodOSNotSupported', "Failed to admit pod as the OS field doesn't match node OS")
  if (hostUsers === false && !offer.userNamespaces)
    throw new Error("can't set `spec.hostUsers: false`, runtime does not support user namespaces")
  if (securityContext.supplementalGroupsPolicy === 'Strict' && !offer.supplementalGroupsPolicy)
    throw new RejectionError(
      'SupplementalGroupsPolicyNotSupported',
      'SupplementalGroupsPolicy=Strict is not supported in this node',
    )
  for (const { name } of securityContext.sysctls ?? []) {
    const fault = sysctlRejection(name, pod.spec!, offer.sysctls)
    if (fault !== undefined) throw new RejectionError('SysctlForbidden', `forbidden sysctl: ${fault}`)
  }
}

/** Whether a pod, or a container of it, wants to be confined by SELinux in its own way. */
export function requestsSelinux(pod: Pod): boolean {
  const contexts = [pod.spec!.securityContext, ...allContainers(pod).map(({ securityContext }) => securityContext)]
  return contexts.some((context) => Object.keys(context?.seLinuxOptions ?? {}).length > 0)
}
