import { join, normalize } from 'node:path'
import type { SeccompProfile } from '../../../api/schema/generated/types/core-v1.ts'
import { SecurityProfile_ProfileType } from '../runtime/generated/cri/api_pb.ts'
import { SecurityError } from './security-error.ts'

/** Where people and operators put profiles for the kubelet. */
export const seccompDirectory = '/var/lib/kubelet/seccomp'

/** A container's seccomp profile. The runtime rejects a missing or invalid profile file. */
export function seccomp(profile: SeccompProfile | undefined) {
  if (profile?.type === 'RuntimeDefault') return { profileType: SecurityProfile_ProfileType.RuntimeDefault }
  if (profile?.type !== 'Localhost') return { profileType: SecurityProfile_ProfileType.Unconfined }
  const path = normalize(profile.localhostProfile ?? '')
  // The API rejects such paths, but an earlier release may have stored the pod.
  if (path === '.' || path.startsWith('/') || path.split('/').includes('..'))
    throw new SecurityError(`localhostProfile must name a file below ${seccompDirectory}`)
  return { profileType: SecurityProfile_ProfileType.Localhost, localhostRef: join(seccompDirectory, path) }
}
