import * as baseline from './baseline.ts'
import type { LevelAndVersion } from './policy.ts'
import * as restricted from './restricted.ts'
import type { CheckedPod, Violation } from './violation.ts'

interface Check {
  find(pod: CheckedPod, minor: number): Violation | undefined
  /** The releases 1.x of Kubernetes that have this check: from, and before. Default: all. */
  since?: number
  until?: number
  /** From this release on the restricted level has a stricter one instead. */
  stricterSince?: number
}

const isOfWindows = ({ spec }: CheckedPod) => spec.os?.name === 'windows'
/** Root of a user namespace is nobody outside. */
const hasOwnUsers = ({ spec }: CheckedPod) => spec.hostUsers === false

/** The check, but for pods like this from that release on. */
const exceptFor =
  (isExempt: (pod: CheckedPod) => boolean, from: number, find: Check['find']): Check['find'] =>
  (pod, minor) =>
    minor >= from && isExempt(pod) ? undefined : find(pod, minor)

/** In the order that upstream tells them. Source: k8s.io/pod-security-admission/policy. */
const ofBaseline: Check[] = [
  { find: baseline.appArmorProfile },
  { find: baseline.addedCapabilities, stricterSince: 22 },
  { find: baseline.hostNamespaces },
  { find: baseline.hostPathVolumes, stricterSince: 0 },
  { find: baseline.hostPorts },
  { find: baseline.hostsOfProbes, since: 34 },
  { find: baseline.privileged },
  { find: exceptFor(hasOwnUsers, 35, baseline.procMount), stricterSince: 35 },
  { find: baseline.seLinuxOptions },
  { find: baseline.seccompAnnotations, until: 19 },
  { find: baseline.seccompProfile, since: 19, stricterSince: 19 },
  { find: baseline.sysctls },
  { find: baseline.windowsHostProcess },
]

const ofRestricted: Check[] = [
  { find: exceptFor(isOfWindows, 25, restricted.privilegeEscalation), since: 8 },
  { find: exceptFor(isOfWindows, 25, restricted.droppedCapabilities), since: 22 },
  { find: baseline.procMount, since: 35 },
  { find: restricted.restrictedVolumes },
  { find: exceptFor(hasOwnUsers, 35, restricted.runAsNonRoot) },
  { find: exceptFor(hasOwnUsers, 35, restricted.runAsUser), since: 23 },
  { find: exceptFor(isOfWindows, 25, restricted.seccompRequired), since: 19 },
]

/** All violations of a Pod Security level, as that release of Kubernetes defines it. */
export function violationsOf(pod: CheckedPod, { level, minor }: LevelAndVersion): Violation[] {
  if (level === 'privileged') return []
  const isRestricted = level === 'restricted'
  const isStricter = ({ stricterSince }: Check) => isRestricted && stricterSince !== undefined && minor >= stricterSince
  const checks = [...ofBaseline.filter((check) => !isStricter(check)), ...(isRestricted ? ofRestricted : [])]
  return checks.flatMap(({ find, since = 0, until }) => {
    const isOfRelease = minor >= since && (until === undefined || minor < until)
    const violation = isOfRelease ? find(pod, minor) : undefined
    return violation ? [violation] : []
  })
}

export function textOf(violations: Violation[]): string {
  return violations.map(({ reason, detail }) => (detail === '' ? reason : `${reason} (${detail})`)).join(', ')
}
