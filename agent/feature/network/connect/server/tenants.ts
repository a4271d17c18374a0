/** What keeps the user of a namespace, a tenant, from becoming root or taking other people's host names. Pure. */
import { allowedHostsAnnotation, hostsInUse } from '../../../../../api/admission/permissions/host-grants.ts'
import { violationsOf } from '../../../../../api/admission/pod-security/checks.ts'
import { podSecurityConfiguration } from '../../../../../api/admission/pod-security/configuration.ts'
import { podSpecs } from '../../../../../api/admission/pod-security/pod-specs.ts'
import { type LevelAndVersion, policyOf, prefix } from '../../../../../api/admission/pod-security/policy.ts'
import { checkedPod } from '../../../../../api/admission/pod-security/violation.ts'
import { type ObjectMeta, valueAt } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { qualifiedResource } from '../../../../../api/object/status.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  cronjobs,
  daemonsets,
  deployments,
  namespaces,
  pods,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod, PodSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { serverDeviceRefusal, serverDevicesOf } from '../../../../../api/schema/server-devices.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { bindingsIn, type Grant, permits, rootNote, runsPods } from './grant-notes.ts'
import { podSecurityBlocksPods, tenantHostsUnlimited, tenantIsRoot } from './risks.ts'

const baseline: LevelAndVersion = { level: 'baseline', minor: Number.POSITIVE_INFINITY }
const workloads: ResourceRef[] = [deployments, statefulsets, daemonsets, cronjobs]

const metadataOf = (view: ClusterView, namespace: string): ObjectMeta | undefined =>
  view.get(namespaces, '', namespace)?.object.metadata

/** Names the first object whose pods the level would refuse, and the reason. */
function violator(
  view: ClusterView,
  namespace: string,
  level: LevelAndVersion,
  kinds: ResourceRef[],
): string | undefined {
  const refusesDevices = serverDeviceRefusal(namespace, metadataOf(view, namespace)?.labels, false) !== undefined
  for (const ref of kinds)
    for (const object of view.list(ref, namespace)) {
      if (ref === pods && isFinished(object as Pod)) continue
      const path = podSpecs[qualifiedResource(ref)]!
      const spec = valueAt(object, path) as PodSpec
      const metadata = valueAt(object, [...path.slice(0, -1), 'metadata']) as ObjectMeta | undefined
      const reasons = violationsOf(checkedPod(metadata, spec), level).map(({ reason }) => reason)
      if (refusesDevices) reasons.push(...serverDevicesOf(spec))
      if (reasons.length > 0) return `${ref.kind} ${object.metadata.name} (${reasons.join(', ')})`
    }
  return undefined
}

const takesAnyHost = (view: ClusterView, grant: Grant): boolean =>
  (runsPods(view, grant) || permits(view, grant, 'create', 'ingresses', 'networking.k8s.io')) &&
  metadataOf(view, grant.namespace!)?.annotations?.[allowedHostsAnnotation] === undefined

export interface Restriction {
  /** To merge into the Namespace. */
  metadata: Pick<ObjectMeta, 'labels' | 'annotations'>
  notes: string[]
}

/** What the namespace needs before the grant. It takes nothing from existing workloads. Throws AdminRefusal if the user would be root anyway. */
export function restrictionFor(view: ClusterView, grant: Grant): Restriction {
  const { namespace } = grant
  const restriction: Restriction = { metadata: {}, notes: [] }
  const root = rootNote(view, grant)
  if (root) {
    const isUnset = root.needsBaseline && metadataOf(view, namespace!)?.labels?.[`${prefix}enforce`] === undefined
    const blocked = root.needsBaseline && violator(view, namespace!, baseline, [...workloads, pods])
    if (!isUnset || blocked) {
      const obstacle = blocked ? `. First change or move the ${blocked}, which baseline would refuse` : ''
      throw new AdminRefusal(`nothing was added, because ${root.text}${obstacle}. To accept that, add --force`)
    }
    restriction.metadata.labels = { [`${prefix}enforce`]: 'baseline' }
    restriction.notes.push(
      `${namespace} now enforces Pod Security baseline: its pods get no privileges, host paths or devices`,
    )
  }
  if (namespace !== undefined && takesAnyHost(view, grant)) {
    const hosts = hostsInUse(view, namespace).join(',')
    restriction.metadata.annotations = { [allowedHostsAnnotation]: hosts }
    const example = `${allowedHostsAnnotation}=${hosts && `${hosts},`}NAME`
    restriction.notes.push(
      `the users of ${namespace} cannot add host names: to grant one, run kubectl annotate --overwrite namespace ${namespace} '${example}'`,
    )
  }
  return restriction
}

/** Covers the roles that people have got in any way, and workloads that a stricter Pod Security level has overtaken. */
export function tenantRisks(view: ClusterView): Warning[] {
  const risks = new Map<string, Warning>()
  for (const { metadata, roleRef, subjects } of bindingsIn(view)) {
    const person = subjects?.find(({ kind, name }) => kind !== 'ServiceAccount' && !name.startsWith('system:'))
    if (!person) continue
    const grant = { user: person.name, role: roleRef.name, namespace: metadata?.namespace }
    const [root, subject] = [rootNote(view, grant), grant.namespace ?? metadata!.name!]
    if (root) risks.set(subject, tenantIsRoot(subject, root.text))
    else if (grant.namespace && !risks.has(subject) && takesAnyHost(view, grant))
      risks.set(subject, tenantHostsUnlimited(subject))
  }
  const { defaults, exemptions } = podSecurityConfiguration.in(view)
  const blocked = view.list(namespaces).flatMap(({ metadata: { name = '', labels } }) => {
    const { enforce } = policyOf(labels, defaults)
    const isEnforced = enforce.level !== 'privileged' && !exemptions.namespaces.includes(name)
    const workload = isEnforced && violator(view, name, enforce, workloads)
    return workload ? [podSecurityBlocksPods(name, enforce.level, workload)] : []
  })
  return [...risks.values(), ...blocked]
}
