import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import {
  daemonsets,
  deployments,
  endpointslices,
  pods,
  statefulsets,
} from '../../../../../../api/schema/generated/resources.ts'
import type { Pod, Service, ServicePort } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isActive } from '../../../../../control/object/pod.ts'
import type { Facts, Finding } from './facts.ts'
import { hidden, limited, unhealthy } from './finding.ts'
import { explainPods, explainWorkload, type Workload } from './workload.ts'

/** @param usedPort the port to which an Ingress sends requests; the Service's other ports and its external address do not matter then */
export function explainService(facts: Facts, service: Service, usedPort?: ServicePort): Finding {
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
      action: 'compare the selector with kubectl get pods --show-labels. If the workload was deleted, see skein log',
    })
  const wrongPorts = limited(
    (usedPort ? [usedPort] : ports).flatMap((port) => wrongPort(port, active)),
    'ports',
  )
  const own = [...wrongPorts, ...(usedPort ? [] : addressProblems(service))]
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

/** A container may listen on a port that it does not declare, so a number is suspect only if other ports are declared. */
function wrongPort({ port, targetPort = port }: ServicePort, backends: Pod[]): Finding[] {
  const declared = backends
    .flatMap(({ spec }) => [...spec!.containers, ...(spec!.initContainers ?? [])])
    .flatMap(({ ports = [] }) => ports)
  if (backends.length === 0 || (declared.length === 0 && typeof targetPort === 'number')) return []
  if (declared.some(({ name, containerPort }) => targetPort === name || targetPort === containerPort)) return []
  const names = new Set(
    declared.map(({ name, containerPort }) => (name ? `${containerPort} (${name})` : containerPort)),
  )
  return [
    {
      text: `Its port ${port} has the targetPort ${targetPort}, but its pods declare ${[...names].join(', ') || 'no port'}`,
      action: 'set targetPort to the port on which the container listens',
    },
  ]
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
