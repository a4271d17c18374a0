import { timestamp } from '../../object/time.ts'
import { completePodResources } from '../../schema/default/pod-resources.ts'
import type * as core from '../../schema/generated/types/core-v1.ts'
import type { LabelSelector } from '../../schema/generated/types/meta-v1.ts'
import { appArmorPrefix } from '../../schema/validation/pod/annotations.ts'
import { qosClassOf } from './qos.ts'

type Labels = Record<string, string>

/** Upstream: PrepareForCreate of pkg/registry/core/pod. */
export function completeNewPod(pod: core.Pod, nowMs: number): void {
  const { spec, metadata } = pod
  if (spec?.resources) completePodResources(spec)
  pod.status = { phase: 'Pending', qosClass: qosClassOf(pod) }
  if (!spec) return
  if (spec.schedulingGates?.length) {
    const message = 'Scheduling is blocked due to non-empty scheduling gates'
    const condition = { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message }
    pod.status.conditions = [{ ...condition, lastTransitionTime: timestamp(nowMs) }]
  }
  if (spec.affinity) addLabelsToAffinity(spec.affinity, metadata?.labels ?? {})
  for (const { labelSelector, matchLabelKeys } of spec.topologySpreadConstraints ?? []) {
    if (labelSelector && matchLabelKeys) addLabels(labelSelector, matchLabelKeys, 'In', metadata?.labels ?? {})
  }
  if (metadata?.annotations && spec.os?.name !== 'windows') takeProfiles(spec, metadata.annotations)
}

/** Selectors that mean "pods with the same value as mine": by now it is known which. */
function addLabelsToAffinity({ podAffinity, podAntiAffinity }: core.Affinity, labels: Labels): void {
  for (const affinity of [podAffinity, podAntiAffinity]) {
    const wishes = affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []
    const terms = affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
    for (const term of [...wishes.map((wish) => wish.podAffinityTerm), ...terms]) {
      const { labelSelector, matchLabelKeys, mismatchLabelKeys } = term ?? {}
      if (!labelSelector) continue
      if (matchLabelKeys) addLabels(labelSelector, matchLabelKeys, 'In', labels)
      if (mismatchLabelKeys) addLabels(labelSelector, mismatchLabelKeys, 'NotIn', labels)
    }
  }
}

function addLabels(selector: LabelSelector, keys: string[], operator: string, labels: Labels): void {
  const known = keys.filter((key) => Object.hasOwn(labels, key))
  if (known.length === 0) return
  const added = known.map((key) => ({ key, operator, values: [labels[key]!] }))
  selector.matchExpressions = [...(selector.matchExpressions ?? []), ...added]
}

const profileTypes: Labels = { 'runtime/default': 'RuntimeDefault', unconfined: 'Unconfined' }

/** The AppArmor profiles that annotations name, as fields. Upstream: applyAppArmorVersionSkew. */
function takeProfiles(spec: core.PodSpec, annotations: Labels): void {
  if (!Object.keys(annotations).some((key) => key.startsWith(appArmorPrefix))) return
  const ofPod = spec.securityContext?.appArmorProfile
  for (const container of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
    const said = annotations[`${appArmorPrefix}${container.name}`]
    if (said === undefined || container.securityContext?.appArmorProfile) continue
    const file = said.startsWith('localhost/') ? said.slice('localhost/'.length) : ''
    const profile = file ? { type: 'Localhost', localhostProfile: file } : { type: profileTypes[said] }
    const isOfPod = profile.type === ofPod?.type && (profile.localhostProfile ?? '') === (ofPod?.localhostProfile ?? '')
    if (profile.type === undefined || isOfPod || file !== file.trim()) continue
    container.securityContext = { ...container.securityContext, appArmorProfile: profile as core.AppArmorProfile }
  }
}
