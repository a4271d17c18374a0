import type { Pod } from '../../schema/generated/types/core-v1.ts'
import { violationsOf } from './checks.ts'
import { type LevelAndVersion, nameOf } from './policy.ts'
import { checkedPod } from './violation.ts'

/** More are not looked at, nor for longer: upstream's bounds. */
const mostPods = 3000
const longestMs = 1000
/** Pods looked at before others get their turn. */
const podsAtOnce = 100

/**
 * What to tell of the pods that stand already when a namespace gets stricter: they stay, and would not be made again.
 * Source: k8s.io/pod-security-admission/admission, EvaluatePodsInNamespace.
 */
export async function warningsOf(namespace: string, all: Pod[], level: LevelAndVersion): Promise<string[]> {
  const pods = oneOfEachOwnerFirst(all).slice(0, mostPods)
  const byReason = new Map<string, string[]>()
  const endMs = performance.now() + longestMs
  let checked = 0
  for (const { metadata, spec } of pods) {
    const reason = violationsOf(checkedPod(metadata as never, spec!), level)
      .map((violation) => violation.reason)
      .join(', ')
    if (reason !== '') byReason.set(reason, [...(byReason.get(reason) ?? []), metadata?.name ?? ''])
    checked++
    if (performance.now() > endMs) break
    if (checked % podsAtOnce === 0) await new Promise((resolve) => setImmediate(resolve))
  }
  const counted = `new PodSecurity enforce level only checked against the first ${checked} of ${all.length} existing pods`
  const title = `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${nameOf(level)}"`
  const told = [...byReason].map(([reason, names]) => {
    const others = names.length - 1
    const also = others === 0 ? '' : ` (and ${others} other pod${others === 1 ? '' : 's'})`
    return { reason, text: `${names.sort()[0]}${also}: ${reason}` }
  })
  return [
    ...(checked < all.length ? [counted] : []),
    ...(told.length > 0 ? [title] : []),
    ...told.map(({ text }) => text).sort(),
  ]
}

/** Pods of one owner are alike. */
function oneOfEachOwnerFirst(pods: Pod[]): Pod[] {
  const seen = new Set<string>()
  const [first, others]: [Pod[], Pod[]] = [[], []]
  for (const pod of pods) {
    const owner = pod.metadata?.ownerReferences?.find(({ controller }) => controller)?.uid
    const isKnown = owner !== undefined && seen.has(owner)
    if (owner !== undefined) seen.add(owner)
    const list = isKnown ? others : first
    list.push(pod)
  }
  return [...first, ...others]
}
