import type { ObjectMeta } from '../../object/object.ts'
import type { Container, PodSpec, SecurityContext } from '../../schema/generated/types/core-v1.ts'

/** What a check looks at. */
export interface CheckedPod {
  annotations: NonNullable<ObjectMeta['annotations']>
  spec: PodSpec
  /** In the order that upstream names them: init containers, containers, ephemeral containers. */
  containers: Container[]
}

export function checkedPod(metadata: ObjectMeta | undefined, spec: PodSpec): CheckedPod {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = spec
  const all = [...initContainers, ...containers, ...(ephemeralContainers as Container[])]
  return { annotations: metadata?.annotations ?? {}, spec, containers: all }
}

/** Why a pod violates a Pod Security level. */
export interface Violation {
  reason: string
  detail: string
}

export function quoted(texts: Iterable<string>): string {
  return [...texts].map((text) => `"${text}"`).join(', ')
}

export function sorted(texts: Iterable<string>): string[] {
  return [...new Set(texts)].sort()
}

export function plural(word: string, { length }: { length: number }): string {
  return length === 1 ? word : `${word}s`
}

/** `container "a"`, `containers "a", "b"`. */
export function named(containers: Container[]): string {
  return `${plural('container', containers)} ${quoted(containers.map(({ name }) => name))}`
}

export function withContext(
  { containers }: CheckedPod,
  isMeant: (context: SecurityContext) => boolean | undefined,
): Container[] {
  return containers.filter(({ securityContext }) => securityContext && isMeant(securityContext))
}

/** `pod and containers "a", "b"`; '' for neither. */
export function setters(isPod: boolean | undefined, containers: Container[]): string {
  return [isPod ? 'pod' : '', containers.length > 0 ? named(containers) : ''].filter(Boolean).join(' and ')
}
