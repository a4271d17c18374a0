import { readFileSync } from 'node:fs'
import type { AppArmorProfile, Container, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { SecurityProfile_ProfileType } from '../runtime/generated/cri/api_pb.ts'
import { SecurityError } from './security-error.ts'

const annotationPrefix = 'container.apparmor.security.beta.kubernetes.io/'

/**
 * A container's AppArmor profile; undefined means the runtime's default profile if the host has AppArmor. Throws
 * SecurityError.
 */
export function appArmor(pod: Pod, container: Container) {
  const profile = profileOf(pod, container)
  if (profile === undefined) return undefined
  if (profile.type === 'Unconfined') return { profileType: SecurityProfile_ProfileType.Unconfined }
  if (!isEnabled()) throw new SecurityError('Cannot enforce AppArmor: AppArmor is not enabled on the host')
  if (profile.type === 'RuntimeDefault') return { profileType: SecurityProfile_ProfileType.RuntimeDefault }
  // The runtime rejects a profile that the kernel has not loaded.
  if (!profile.localhostProfile) throw new SecurityError('missing localhost apparmor profile name')
  return { profileType: SecurityProfile_ProfileType.Localhost, localhostRef: profile.localhostProfile }
}

/** Upstream: apparmor.GetProfile. Before Kubernetes 1.30, pods set the profile by annotation. */
function profileOf(pod: Pod, container: Container): AppArmorProfile | undefined {
  const annotation = pod.metadata?.annotations?.[`${annotationPrefix}${container.name}`]
  const annotated = annotation === undefined ? undefined : annotatedProfile(annotation)
  return container.securityContext?.appArmorProfile ?? annotated ?? pod.spec!.securityContext?.appArmorProfile
}

function annotatedProfile(annotation: string): AppArmorProfile | undefined {
  if (annotation === 'runtime/default') return { type: 'RuntimeDefault' }
  if (annotation === 'unconfined') return { type: 'Unconfined' }
  const name = /^localhost\/(.*)$/.exec(annotation)?.[1]
  return name === undefined ? undefined : { type: 'Localhost', localhostProfile: name }
}

function isEnabled(): boolean {
  try {
    return readFileSync('/sys/module/apparmor/parameters/enabled', 'utf8').startsWith('Y')
  } catch {
    return false
  }
}
