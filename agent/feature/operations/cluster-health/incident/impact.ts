/** What the failure of some nodes has done to workloads and volumes, by the cluster's objects. Pure. */
import { workloadOf } from '../../../../../api/object/health/workload-of.ts'
import { isPinnedTo } from '../../../../../api/object/pinned-volume.ts'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { type Impact, type ImpactOptions, namesText } from './observation.ts'

export interface ClusterObjects {
  pods: readonly Pod[]
  volumes: readonly ReplicatedVolume[]
  persistentVolumes: readonly PersistentVolume[]
}

/** Pods can be replaced this long before the failure is recorded. */
const detectionMs = 2 * 60_000

/** A pod whose containers were not ready this long before a failure was recorded has another problem. */
const earlierFaultMs = 5 * 60_000

/** By the code of a fact: follows the count in the line for several of them. */
export const factPlurals: Record<string, string> = {
  'workload-degraded': 'workloads lack some pods',
  'workload-cut-off': 'workloads have pods that are cut off',
  'workload-unreported': 'workloads have pods whose state is unknown',
  'workload-moved': 'workloads moved to other nodes',
  'volume-moved': 'PVCs moved to other nodes',
}

export const isMove = ({ code }: Warning): boolean => code === 'workload-moved' || code === 'volume-moved'

function fact(code: string, subject: string, text: string): Warning {
  const severity = code === 'workload-unavailable' ? 'critical' : 'warning'
  return { code, subject, severity, scope: 'cluster', text, line: text, remedy: '' }
}

/** Pods beyond a cut count as not ready, but are probably running. */
export function beyondCut(known: Warning): Warning {
  if (isMove(known)) return known
  return fact('workload-cut-off', known.subject, `the workload ${known.subject} has pods that are cut off`)
}

/** Pods keep running without their agent. */
export function withoutAgent(known: Warning): Warning {
  if (isMove(known)) return known
  return fact('workload-unreported', known.subject, `the workload ${known.subject} has pods whose state is unknown`)
}

export function impactOf(
  { pods, volumes, persistentVolumes }: ClusterObjects,
  nodes: readonly string[],
  { areLost, sinceMs, clearedMs = Infinity }: ImpactOptions,
): Impact {
  const has = (node = '') => nodes.includes(node)
  const isThere = (pod: Pod) => has(pod.spec?.nodeName)
  const isNew = (pod: Pod) => createdMs(pod) >= sinceMs - detectionMs
  const facts: Warning[] = []
  const volumeWarnings = new Set<string>()
  const stranded = new Set<string>()
  for (const volume of persistentVolumes.filter((one) => nodes.some((node) => isPinnedTo(one, node)))) {
    const { claimRef, csi } = volume.spec ?? {}
    const pvc = `${claimRef?.namespace}/${claimRef?.name}`
    stranded.add(pvc)
    if (!csi) volumeWarnings.add(`volume-disk ${pvc}`)
  }
  const reopened = new Set(pods.filter(isNew).flatMap(claimsOf))
  for (const { spec, status } of volumes) {
    const pvc = `${spec.claim.namespace}/${spec.claim.name}`
    if (has(status.primary)) volumeWarnings.add(`volume-primary ${pvc}`)
    if ([...status.copies, status.mirror?.peer].some((node) => has(node))) volumeWarnings.add(`volume-replica ${pvc}`)
    if (has(status.primary)) stranded.add(pvc)
    else if (has(status.promotion?.from) && reopened.has(pvc))
      facts.push(fact('volume-moved', pvc, `the PVC ${pvc} moved to ${status.primary}`))
  }
  for (const [workload, own] of Map.groupBy(pods, workloadOf)) {
    if (workload === undefined || own.every((pod) => createdMs(pod) > clearedMs)) continue
    const [kind = '', namespace, name] = workload.split(/[ /]/)
    const subject = `${namespace}/${kind.toLowerCase()}/${name}`
    const ready = own.filter((pod) => isReady(pod) && !(areLost && isThere(pod)))
    const hosts = [...new Set(ready.filter((pod) => isNew(pod) && !isThere(pod)).map((pod) => pod.spec!.nodeName!))]
    if (hosts.length > 0 && own.some((pod) => isThere(pod) && hasEnded(pod)))
      facts.push(fact('workload-moved', subject, `the ${workload} moved to ${namesText(hosts.sort())}`))
    const isAffected = (pod: Pod) => isThere(pod) || claimsOf(pod).some((pvc) => stranded.has(pvc))
    const missing = own.filter((pod) => !ready.includes(pod) && (kind === 'StatefulSet' || !hasEnded(pod)))
    const isExplained = own.some(isAffected) && missing.every((pod) => isAffected(pod) || isNew(pod))
    if (missing.length === 0 || !isExplained || missing.some(hasOwnFault)) continue
    if (areLost && missing.every((pod) => unreadySinceMs(pod) < sinceMs - earlierFaultMs)) continue
    const count = `${ready.length} of ${ready.length + missing.length}`
    if (ready.length === 0) facts.push(fact('workload-unavailable', subject, `the ${workload} has no ready pod`))
    else facts.push(fact('workload-degraded', subject, `the ${workload} has ${count} pods ready`))
  }
  return { facts, volumeWarnings }
}

function claimsOf({ metadata, spec }: Pod): string[] {
  return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim ? `${metadata?.namespace}/${claim.claimName}` : [],
  )
}

const createdMs = ({ metadata }: Pod): number => Date.parse(metadata?.creationTimestamp ?? '')

const hasEnded = ({ metadata, status }: Pod): boolean => !!metadata?.deletionTimestamp || status?.phase === 'Failed'

const isReady = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false

/** NaN if its containers were ready when its node last reported. */
function unreadySinceMs({ status }: Pod): number {
  const unready = status?.conditions?.find(({ type, status }) => type === 'ContainersReady' && status === 'False')
  return Date.parse(unready?.lastTransitionTime ?? '')
}

/** It would not run on a healthy node either. */
function hasOwnFault({ status }: Pod): boolean {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(({ state }) =>
    /CrashLoop|Image|Config/.test(state?.waiting?.reason ?? ''),
  )
}
