/** What a tenant's pod may use only with an administrator's grant on its Namespace. Pure. */
import { type KubernetesObject, type ObjectMeta, valueAt } from '../../object/object.ts'
import type { ClusterView } from '../../resource/definition.ts'
import { namespaces } from '../../schema/generated/resources.ts'
import type { PodSpec } from '../../schema/generated/types/core-v1.ts'
import { serverDeviceLabel, serverDeviceRefusal, serverDevicesOf } from '../../schema/server-devices.ts'
import { textOf, violationsOf } from '../pod-security/checks.ts'
import { podSecurityConfiguration } from '../pod-security/configuration.ts'
import { podSpecs } from '../pod-security/pod-specs.ts'
import { type LevelAndVersion, nameOf, prefix } from '../pod-security/policy.ts'
import { type CheckedPod, checkedPod } from '../pod-security/violation.ts'

/** On a Namespace: the system priority classes that its tenants may use. */
export const allowedPrioritiesAnnotation = 'skein.local/allowed-priority-classes'
export const enforceLabel = `${prefix}enforce`
export const baseline: LevelAndVersion = { level: 'baseline', minor: Number.POSITIVE_INFINITY }

/** Every resource from which a built-in controller copies a pod's specification. */
export const templatePaths: Record<string, string[] | undefined> = {
  ...podSpecs,
  'controllerrevisions.apps': ['data', 'spec', 'template', 'spec'],
  'sitedeployments.skein.local': ['spec', 'template', 'spec'],
}

/** The pod or pod template in an object of this qualified resource. */
export function podOf(resource: string, object: KubernetesObject | undefined): CheckedPod | undefined {
  const path = templatePaths[resource]
  const spec = path && (valueAt(object, path) as PodSpec | undefined)
  if (!path || !Array.isArray(spec?.containers)) return undefined
  return checkedPod(valueAt(object, [...path.slice(0, -1), 'metadata']) as ObjectMeta | undefined, spec)
}

export interface MissingGrant {
  /** What the pod does, as the rest of a sentence that begins with its name. */
  use: string
  /** The entry on the Namespace that would allow it. */
  field: 'labels' | 'annotations'
  key: string
  value: string
}

export function missingGrants(view: ClusterView, namespace: string, pod: CheckedPod, user = ''): MissingGrant[] {
  const { labels, annotations } = view.get(namespaces, '', namespace)?.object.metadata ?? {}
  const { exemptions } = podSecurityConfiguration.in(view)
  const { priorityClassName = '', runtimeClassName = '' } = pod.spec
  const mayBePrivileged =
    labels?.[enforceLabel] === 'privileged' ||
    exemptions.namespaces.includes(namespace) ||
    exemptions.usernames.includes(user) ||
    exemptions.runtimeClasses.includes(runtimeClassName)
  const missing: MissingGrant[] = []
  const violations = mayBePrivileged ? '' : textOf(violationsOf(pod, baseline))
  if (violations !== '') {
    const use = `violates PodSecurity "${nameOf(baseline)}": ${violations}`
    missing.push({ use, field: 'labels', key: enforceLabel, value: 'privileged' })
  }
  const [device] = serverDevicesOf(pod.spec)
  if (device !== undefined && serverDeviceRefusal(namespace, labels, mayBePrivileged) !== undefined)
    missing.push({ use: `uses the device ${device}`, field: 'labels', key: serverDeviceLabel, value: 'true' })
  const classes: string[] = annotations?.[allowedPrioritiesAnnotation]?.match(/[^\s,]+/g) ?? []
  if (priorityClassName.startsWith('system-') && !classes.includes(priorityClassName)) {
    const [use, value] = [`uses the priority class ${priorityClassName}`, [...classes, priorityClassName].join(',')]
    missing.push({ use, field: 'annotations', key: allowedPrioritiesAnnotation, value })
  }
  return missing
}
