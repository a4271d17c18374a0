import type { Container, Volume } from '../../schema/generated/types/core-v1.ts'
import { isSafeSeccomp, seccompProfile } from './baseline.ts'
import { type CheckedPod, named, plural, quoted, setters, sorted, type Violation, withContext } from './violation.ts'

export function privilegeEscalation({ containers }: CheckedPod): Violation | undefined {
  const bad = containers.filter(({ securityContext }) => securityContext?.allowPrivilegeEscalation !== false)
  if (bad.length === 0) return undefined
  return {
    reason: 'allowPrivilegeEscalation != false',
    detail: `${named(bad)} must set securityContext.allowPrivilegeEscalation=false`,
  }
}

export function droppedCapabilities({ containers }: CheckedPod): Violation | undefined {
  const others = ({ securityContext }: Container) =>
    (securityContext?.capabilities?.add ?? []).filter((name) => name !== 'NET_BIND_SERVICE')
  const keeping = containers.filter((one) => !one.securityContext?.capabilities?.drop?.includes('ALL'))
  const adding = containers.filter((one) => others(one).length > 0)
  const details: string[] = []
  if (keeping.length > 0) details.push(`${named(keeping)} must set securityContext.capabilities.drop=["ALL"]`)
  if (adding.length > 0) {
    const names = quoted(sorted(adding.flatMap(others)))
    details.push(`${named(adding)} must not include ${names} in securityContext.capabilities.add`)
  }
  return details.length > 0 ? { reason: 'unrestricted capabilities', detail: details.join('; ') } : undefined
}

const freeVolumes = [
  'configMap',
  'csi',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
] as const satisfies (keyof Volume)[]

export function restrictedVolumes({ spec }: CheckedPod): Violation | undefined {
  const bad = (spec.volumes ?? []).filter((volume) => freeVolumes.every((type) => volume[type] === undefined))
  if (bad.length === 0) return undefined
  const typeOf = (volume: Volume) => Object.keys(volume).find((key) => key !== 'name') ?? 'unknown'
  const types = sorted(bad.map(typeOf))
  const use = bad.length === 1 ? 'uses' : 'use'
  const names = quoted(bad.map(({ name }) => name))
  const what = `${plural('restricted volume type', types)} ${quoted(types)}`
  return { reason: 'restricted volume types', detail: `${plural('volume', bad)} ${names} ${use} ${what}` }
}

export function runAsNonRoot(pod: CheckedPod): Violation | undefined {
  const reason = 'runAsNonRoot != true'
  const ofPod = pod.spec.securityContext?.runAsNonRoot
  const by = setters(
    ofPod === false,
    withContext(pod, (context) => context.runAsNonRoot === false),
  )
  if (by !== '') return { reason, detail: `${by} must not set securityContext.runAsNonRoot=false` }
  const silent = pod.containers.filter(({ securityContext }) => securityContext?.runAsNonRoot === undefined)
  if (ofPod || silent.length === 0) return undefined
  return { reason, detail: `pod or ${named(silent)} must set securityContext.runAsNonRoot=true` }
}

export function runAsUser(pod: CheckedPod): Violation | undefined {
  const containers = withContext(pod, (context) => context.runAsUser === 0)
  const by = setters(pod.spec.securityContext?.runAsUser === 0, containers)
  return by === '' ? undefined : { reason: 'runAsUser=0', detail: `${by} must not set runAsUser=0` }
}

export function seccompRequired(pod: CheckedPod): Violation | undefined {
  const found = seccompProfile(pod)
  const ofPod = pod.spec.securityContext?.seccompProfile
  if (found || (ofPod && isSafeSeccomp(ofPod))) return found
  const silent = pod.containers.filter(({ securityContext }) => securityContext?.seccompProfile === undefined)
  if (silent.length === 0) return undefined
  const wanted = 'securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"'
  return { reason: 'seccompProfile', detail: `pod or ${named(silent)} must set ${wanted}` }
}
