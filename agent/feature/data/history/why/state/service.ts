import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import {
  daemonsets,
  deployments,
  endpointslices,
  pods,
  statefulsets,
} from '../../../../../../api/schema/generated/resources.ts'
import type { Pod, Service } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isActive, isReady } from '../../../../../control/object/pod.ts'
import { type Diagnosis, diagnosePort } from '../../../../operations/alerts/index.ts'
import type { Facts, Finding } from './facts.ts'
import { findingsOf, hidden, limited, unhealthy } from './finding.ts'
import { isSilent } from './server.ts'
import { explainPods, explainWorkload, type Workload } from './workload.ts'

/** @param route the Ingress that sends requests to one of its ports; its other ports and its external address do not matter then */
export function explainService(facts: Facts, service: Service, route?: { fault?: Diagnosis }): Finding {
  const { selector = {}, ports = [], externalName } = service.spec!
  const subject = `Service ${service.metadata!.name}`
  if (externalName) return { text: `${subject} is a DNS alias of ${externalName}`, isHealthy: true }
  if (Object.keys(selector).length === 0) return withoutSelector(facts, service.metadata!.name!)
  const matches = (pod?: Pick<Pod, 'metadata'>): boolean =>
    matchesLabelSelector({ matchLabels: selector }, pod?.metadata?.labels)
  const selected = facts.list(pods)?.filter(matches)
  if (!selected) return { text: `The state of ${subject} is unknown`, causes: [hidden('its pods')] }
  const owners = ([deployments, statefulsets, daemonsets] as ResourceRef[]).flatMap((ref) =>
    ((facts.list(ref) ?? []) as Workload[])
      .filter(({ spec }) => matches(spec?.template))
      .map((object) => ({ kind: ref.kind, object })),
  )
  const active = selected.filter(isActive)
  const { ready } = explainPods(facts, active)
  const others = active.filter((pod) => !owners.some(({ object }) => facts.isControlledBy(pod, object)))
  const backends = [
    ...limited(unhealthy(owners.map(({ kind, object }) => explainWorkload(facts, kind, object))), 'workloads'),
    ...explainPods(facts, others).causes,
  ]
  if (active.length === 0 && backends.length === 0)
    backends.push({
      text: `No pod matches its selector ${Object.entries(selector)
        .map((pair) => pair.join('='))
        .join()}`,
      action: `compare the selector with kubectl get pods --show-labels -n ${service.metadata!.namespace}, or apply the workload again`,
    })
  const wrongPorts = (): Finding[] => ports.flatMap((port) => findingsOf(diagnosePort(facts, service, port)))
  const closed = closedPort(facts, service, active)
  const suspected = closed.length > 0 ? closed : route ? findingsOf(route.fault) : limited(wrongPorts(), 'ports')
  const own = [...suspected, ...(route ? [] : addressProblems(service))]
  if (ready === 0) return { text: `${subject} has no pod that is known to be ready`, causes: backends, notes: own }
  const text = `${subject} has ${ready} ready ${ready === 1 ? 'pod' : 'pods'}`
  return own.length > 0
    ? { text: `${text}, but may be unreachable`, causes: own, notes: backends }
    : { text, isHealthy: true, notes: backends }
}

function withoutSelector(facts: Facts, name: string): Finding {
  const text = `Service ${name} has no selector`
  const ready = facts
    .list(endpointslices)
    ?.filter(({ metadata }) => metadata?.labels?.['kubernetes.io/service-name'] === name)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
  if (!ready) return { text, notes: [hidden('its EndpointSlices')] }
  return {
    text: `${text}, and ${ready.length > 0 ? 'has ready endpoints' : 'no ready endpoint'}`,
    isHealthy: ready.length > 0,
  }
}

/** Only a pod's node knows on which ports it listens. One node is asked. */
function closedPort(facts: Facts, { metadata }: Service, backends: Pod[]): Finding[] {
  const node = backends.find((pod) => isReady(pod) && pod.spec!.nodeName && !isSilent(facts, pod.spec!.nodeName))?.spec
    ?.nodeName
  const report = node ? facts.report(node) : undefined
  return ((typeof report === 'object' && report.warnings) || [])
    .filter(
      ({ code, subject }) =>
        code === 'service-port-closed' && subject === `${metadata!.namespace}/service/${metadata!.name}`,
    )
    .map(({ text, remedy }) => ({ text: `Server ${node} reports that ${text}`, action: remedy }))
}

function addressProblems({ spec, status }: Service): Finding[] {
  const failed = (status?.conditions ?? []).filter(
    (one) => one.type.startsWith('skein.local/') && one.status === 'False',
  )
  if (failed.length > 0) return failed.map(({ type, message }) => ({ text: `${type} is False: ${message}` }))
  return spec?.type === 'LoadBalancer' && !status?.loadBalancer?.ingress?.length
    ? [{ text: 'It has no external address' }]
    : []
}
