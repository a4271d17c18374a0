/** Why a pod is not ready. */
import { nodes, persistentvolumeclaims, pods, statefulsets } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isReady, podCondition } from '../../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { blockingFinalizer } from './blocked.ts'
import { failingContainer, statusesOf, unreadyContainer } from './container.ts'
import { unusableDependency } from './dependencies.ts'
import { unmetNeed } from './needs.ts'
import {
  byMessage,
  type Diagnosis,
  firstOf,
  inTemplate,
  maxStartMs,
  messagesOf,
  type Objects,
  ownerOf,
  ownFault,
  readable,
  safe,
} from './objects.ts'
import { blockedEgress } from './policy.ts'
import { isNodeReady, unscheduled } from './scheduling.ts'

export function diagnosePod(objects: Objects, pod: Pod): Diagnosis | undefined {
  const { metadata, spec, status } = pod
  const hasStopped = !statusesOf(pod).some(({ state }) => state?.running)
  if (metadata?.deletionTimestamp) return hasStopped ? blockingFinalizer('pod', pod) : undefined
  const edit = inTemplate(pod)
  if (status?.reason === 'Evicted') return exceededStorageLimit(pod)
  if (spec?.nodeName && !objects.get(nodes, spec.nodeName) && statusesOf(pod).length === 0)
    return { because: `its node ${safe(spec.nodeName)} does not exist`, remedy: `correct or remove nodeName ${edit}` }
  const isWaiting =
    status?.phase === 'Pending' || statusesOf(pod).some(({ state }) => state?.waiting?.reason?.endsWith('ConfigError'))
  const direct =
    (isWaiting ? unmetNeed(objects, pod) : undefined) ??
    (spec?.nodeName ? onNode(objects, pod) : unscheduled(objects, pod))
  const isBeyondTemplate = direct?.isIndirect && direct.isOwnFault
  return direct && !isBeyondTemplate ? (outdated(objects, pod) ?? direct) : direct
}

/** Why the pod was evicted, unless the node was under pressure. */
export function exceededStorageLimit(pod: Pod): Diagnosis | undefined {
  if (pod.status?.reason !== 'Evicted') return undefined
  const edit = inTemplate(pod)
  return byMessage(pod.status.message, [
    [
      /EmptyDir volume "(.*?)"/,
      (name) => ownFault(`its emptyDir ${name} exceeds its size limit`, `raise sizeLimit ${edit}`),
    ],
    [
      /ephemeral (local )?storage (usage|limit)/,
      () => ownFault('it exceeds its ephemeral-storage limit', `raise that limit ${edit}`),
    ],
  ])
}

function onNode(objects: Objects, pod: Pod): Diagnosis | undefined {
  const statuses = statusesOf(pod)
  const found =
    firstOf(statuses, (one) => failingContainer(objects, pod, one)) ??
    firstOf(statuses, (one) => unreadyContainer(objects, pod, one))
  // The pod's status does not say why an application gives up.
  if (found) return (!found.isOwnFault && withSurroundings(objects, pod, found)) || found
  const edit = inTemplate(pod)
  const gate = pod.spec!.readinessGates?.find(
    ({ conditionType }) => podCondition(pod, conditionType)?.status !== 'True',
  )
  if (gate && podCondition(pod, 'ContainersReady')?.status === 'True')
    return ownFault(
      `its readiness gate ${safe(gate.conditionType)} is not True`,
      `start the controller that sets it, or remove the gate ${edit}`,
    )
  if (pod.status?.phase !== 'Pending') return undefined
  const events = `read the events in kubectl describe pod/${pod.metadata!.name} -n ${pod.metadata!.namespace}`
  return byMessage(messagesOf(objects, pod, 'FailedMount')[0], [
    [
      /hostPath type check/,
      () =>
        ownFault(
          `its hostPath is missing on ${pod.spec!.nodeName}, or has another type`,
          `create the path there, or correct it ${edit}`,
        ),
    ],
    [/./, () => ({ because: 'one of its volumes cannot be mounted', remedy: events })],
  ])
}

function withSurroundings(objects: Objects, pod: Pod, symptom: Diagnosis): Diagnosis | undefined {
  const full = firstOf(claimNamesOf(pod), (name) => {
    const claim = readable(objects, persistentvolumeclaims, name)
    const { isFull, remedy } = (claim && objects.fullness(claim)) ?? {}
    if (!remedy) return undefined
    // A database that cannot allocate its next file stops before the last byte is used.
    return isFull
      ? { ...ownFault(`its PVC ${name} is full`, remedy), fullPvc: `${pod.metadata!.namespace}/${name}` }
      : { because: `${symptom.because}, and its PVC ${name} is nearly full`, remedy: `${symptom.remedy}; ${remedy}` }
  })
  if (full) return { ...full, isIndirect: true }
  const suspect = blockedEgress(objects, pod) ?? unusableDependency(objects, pod)
  return (
    suspect && {
      because: `${symptom.because}, and ${suspect.because}`,
      remedy: `${symptom.remedy}; ${suspect.remedy}`,
      isIndirect: true,
    }
  )
}

/** A StatefulSet waits for a broken pod to become ready before it replaces it, as in Kubernetes. */
function outdated(objects: Objects, pod: Pod): Diagnosis | undefined {
  const [kind, owner] = ownerOf(pod).split('/')
  const set = kind === 'statefulset' ? readable(objects, statefulsets, owner!) : undefined
  const { name = '', namespace, labels } = pod.metadata!
  const [own, wanted] = [labels?.['controller-revision-hash'], set?.status?.updateRevision]
  if (!own || !wanted || own === wanted || isReady(pod)) return undefined
  const isHeldBack = Number(name.split('-').at(-1)) < (set?.spec?.updateStrategy?.rollingUpdate?.partition ?? 0)
  const node = pod.spec?.nodeName ? objects.get(nodes, pod.spec.nodeName) : undefined
  const isOnSilentNode = typeof node === 'object' && !isNodeReady(node)
  // The new template may be the broken one.
  const isFailedUpdate = (one: Pod) => one.metadata?.labels?.['controller-revision-hash'] === wanted && !isReady(one)
  const isStarting = statusesOf(pod).some(
    ({ state, restartCount }) =>
      !restartCount && objects.nowMs - Date.parse(state?.running?.startedAt ?? '') < maxStartMs,
  )
  if (isHeldBack || isOnSilentNode || isStarting || objects.list(pods)?.some(isFailedUpdate)) return undefined
  return {
    ...ownFault(
      `the pod ${name} has an outdated template, and a StatefulSet does not replace a pod that is not ready`,
      `replace it with kubectl delete pod ${name} -n ${namespace}`,
    ),
    isIndirect: true,
  }
}
