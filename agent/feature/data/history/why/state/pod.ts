import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import type { ContainerStatus, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { sizeText } from '../../../../../../api/schema/size-text.ts'
import { isReady } from '../../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { blockedDeletion, blockedEviction, diagnosePod } from '../../../../operations/alerts/index.ts'
import type { Facts, Finding } from './facts.ts'
import { ageText, findingsOf, lastEvent } from './finding.ts'
import { placementObstacles, unmetNeeds } from './pod-needs.ts'
import { podProblems } from './problem.ts'
import { incidentsOn, isServerFault, isSilent, serverObstacles, silentServer } from './server.ts'

const statusesOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

export function explainPod(facts: Facts, pod: Pod): Finding {
  const { name, namespace, deletionTimestamp, ownerReferences = [], finalizers = [] } = pod.metadata!
  const node = pod.spec!.nodeName
  const subject = `Pod ${name}`
  const place = node ? ` on server ${node}` : ''
  const problems = ownProblems(facts, pod)
  if (pod.status?.phase === 'Succeeded') return { text: `${subject} has completed${place}`, isHealthy: true }
  if (pod.status?.phase === 'Failed')
    return { text: `${subject} has failed${place}`, ...diagnosed(facts, pod, problems) }
  if (!node)
    return { text: `${subject} waits for a server`, ...diagnosed(facts, pod, schedulingCauses(facts, pod, problems)) }

  // A fenced pod still looks ready in the API. The servers of other ready pods are not asked.
  const mayBeFenced = claimNamesOf(pod).length > 0 || ownerReferences.some(({ kind }) => kind === 'StatefulSet')
  const report = isSilent(facts, node) ? 'silent' : mayBeFenced || !isReady(pod) ? facts.report(node) : undefined
  if (report === 'silent') {
    const [needs, server] = [unmetNeeds(facts, pod), silentServer(facts, node)]
    const isNamed = needs.some(({ causes }) => causes?.some(({ text }) => text === server.text))
    return {
      text: `${subject} is in an unknown state${place}`,
      causes: isNamed ? needs : [server, ...needs],
      notes: problems,
    }
  }
  const { frozen = [], waiting = [] } = report?.fencing ?? {}
  if ([...frozen, ...waiting].includes(`${namespace}/${name}`))
    return { text: `${subject} is paused${place}, so that it cannot run twice`, causes: [fencingCause(facts, node)] }
  if (deletionTimestamp) {
    const awaited = finalizers.length > 0 ? `the finalizers ${finalizers.join(', ')}` : 'its containers to stop'
    return {
      text: `${subject} is terminating${place}, and waits for ${awaited}`,
      action: blockedDeletion(facts, 'pod', pod)?.remedy,
      notes: problems,
    }
  }
  if (isReady(pod)) {
    const action = problems.length > 0 ? diagnosePod(facts, pod)?.remedy : undefined
    const server = facts.get(nodes, node)
    const drain = typeof server === 'object' && server.spec?.unschedulable ? blockedEviction(facts, pod) : undefined
    const notes = [...problems.map((one) => ({ ...one, action })), ...findingsOf(drain)]
    return { text: `${subject} is running and ready${place}`, isHealthy: true, notes }
  }

  const isWaiting = pod.status?.phase !== 'Running' || statusesOf(pod).some(({ state }) => state?.waiting)
  const needs = isWaiting ? [...unmetNeeds(facts, pod), ...pulls(facts, pod, node)] : []
  const causes = [...needs, ...problems]
  return {
    text: `${subject} is not ready${place}`,
    ...diagnosed(facts, pod, causes.length > 0 ? causes : otherCauses(facts, pod, node)),
  }
}

/** Adds the remedy that health gives. If the pod's status shows only symptoms, their cause comes first and replaces their actions. */
function diagnosed(facts: Facts, pod: Pod, causes: Finding[]): Pick<Finding, 'causes' | 'action'> {
  const diagnosis = diagnosePod(facts, pod)
  if (!diagnosis) return { causes }
  if (!diagnosis.isIndirect && causes.length > 0) return { causes, action: diagnosis.remedy }
  const withoutAction = (one: Finding): Finding => ({
    ...one,
    action: undefined,
    causes: one.causes?.map(withoutAction),
  })
  return { causes: [...findingsOf(diagnosis), ...causes.map(withoutAction)] }
}

function ownProblems(facts: Facts, pod: Pod): Finding[] {
  return podProblems(pod).map(({ text, setting, detail, probed }) => ({
    text,
    setting: setting && { ...setting, pod },
    causes: [
      ...(detail ? [{ text: detail }] : []),
      ...(probed
        ? lastEvent(
            facts,
            [pod],
            (one) => one.reason === 'Unhealthy' && !!one.involvedObject.fieldPath?.endsWith(`{${probed}}`),
          )
        : []),
    ],
  }))
}

function schedulingCauses(facts: Facts, pod: Pod, problems: Finding[]): Finding[] {
  const gates = pod.spec!.schedulingGates?.map(({ name }) => name) ?? []
  if (gates.length > 0) return [{ text: `It has the scheduling gates ${gates.join(', ')}` }]
  const needs = unmetNeeds(facts, pod)
  const [first = { text: `The scheduler ${pod.spec!.schedulerName} has not placed it yet` }, ...others] = problems
  const isStorage = ({ missing }: Finding): boolean => !missing || missing.ref.kind === 'PersistentVolumeClaim'
  const causes = needs.some(isStorage) ? needs.filter(isStorage) : placementObstacles(facts, pod)
  return [{ ...first, causes }, ...others, ...needs.filter((one) => !isStorage(one))]
}

function fencingCause(facts: Facts, node: string): Finding {
  const incident = facts
    .incidents()
    .find(({ details }) => details.some((one) => one.code === 'pods-fenced' && one.node === node))
  return {
    text: `Server ${node} lacks its site's quorum, so another server may have replaced the pod`,
    causes: incident ? [{ text: `An incident is open: ${incident.title}`, action: incident.remedy }] : [],
    action: "reconnect or start the site's other servers",
  }
}

function pulls(facts: Facts, { spec }: Pod, node: string): Finding[] {
  const report = facts.report(node)
  const images = new Set([...(spec!.initContainers ?? []), ...spec!.containers].map(({ image }) => image))
  return ((typeof report === 'object' && report.pulls) || [])
    .filter(({ image }) => images.has(image))
    .map(({ image, sinceMs, progress }) => {
      const amount = progress
        ? `${sizeText(progress.receivedBytes)} of ${sizeText(progress.totalBytes)}`
        : 'it waits for its turn or for the registry, or unpacks layers'
      return {
        text: `Server ${node} has been pulling the image ${image} for ${ageText(facts, sinceMs)}: ${amount}`,
        action: 'wait for the pull. Deleting the pod does not make it faster',
      }
    })
}

/** For a pod whose status names no problem. */
function otherCauses(facts: Facts, pod: Pod, node: string): Finding[] {
  const { spec, status } = pod
  const held = statusesOf(pod).find(({ state }) => state?.waiting?.message)
  if (held) return [{ text: `Container ${held.name} waits: ${held.state!.waiting!.message}` }]
  const init = status?.initContainerStatuses?.find(({ state, ready }) => state?.running && !ready)
  if (init) return [{ text: `Init container ${init.name} has not finished` }]
  const isTrue = (type: string): boolean =>
    !!status?.conditions?.some((one) => one.type === type && one.status === 'True')
  const gate = spec!.readinessGates?.find(({ conditionType }) => !isTrue(conditionType))
  if (gate && isTrue('ContainersReady')) return [{ text: `Its readiness gate ${gate.conditionType} is not True` }]
  const incidents = incidentsOn(facts, node, isServerFault)
  return [...lastEvent(facts, [pod], () => true), ...(incidents.length > 0 ? incidents : serverObstacles(facts, node))]
}
