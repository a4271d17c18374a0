/** Summarizes the cluster from this node's copy of the store. Only the fields named here can reach a bundle. */

import type { ContainerState, Event, Node, Pod, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Redactor } from './redactor.ts'
import type { Report } from './report.ts'
import type { StateReader } from './state-reader.ts'

const maxObjects = 5000

/** The messages of these events quote the output of an application. */
const applicationOutput = /Unhealthy|Probe|Hook/

function pick<Value extends object>(value: Value | undefined, ...keys: (keyof Value)[]): object | undefined {
  return value && Object.fromEntries(keys.map((key) => [key, value[key]]))
}

/** Without messages: a termination message is the application's output. */
const stateSummary = (state: ContainerState | undefined) => ({
  running: state?.running,
  waiting: pick(state?.waiting, 'reason'),
  terminated: pick(state?.terminated, 'reason', 'exitCode', 'finishedAt'),
})

const podSummary = ({ spec, status }: Pod) => ({
  ...pick(spec, 'nodeName', 'hostNetwork'),
  ...pick(status, 'phase', 'reason', 'podIP'),
  conditions: status?.conditions?.map((condition) => pick(condition, 'type', 'status', 'reason')),
  containers: [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].map((container) => ({
    ...pick(container, 'name', 'image', 'ready', 'restartCount'),
    state: stateSummary(container.state),
    lastState: stateSummary(container.lastState),
  })),
})

export async function clusterReport(state: StateReader, redactor: Redactor): Promise<Report> {
  const report: Report = { files: {}, notes: [] }
  async function add<Value extends Node | Pod | Service | Event>(
    resource: 'nodes' | 'pods' | 'services' | 'events',
    summarize: (object: Value) => object,
  ): Promise<void> {
    const items: object[] = []
    try {
      for await (const object of state.objects<Value>(`registry/core/${resource}/`)) {
        if (items.length === maxObjects) throw new Error(`there are more than ${maxObjects} ${resource}`)
        const identity = pick(object.metadata, 'namespace', 'name', 'creationTimestamp', 'deletionTimestamp')
        items.push({ ...identity, ...summarize(object) })
      }
    } catch (error) {
      report.notes.push(`${resource}.json is incomplete: ${(error as Error).message}`)
    }
    report.files[`${resource}.json`] = redactor.json(items)
  }
  await add<Node>('nodes', ({ metadata, spec, status }) => ({
    zone: metadata?.labels?.['topology.kubernetes.io/zone'],
    ...pick(spec, 'podCIDR', 'taints', 'unschedulable'),
    ...pick(status, 'addresses', 'allocatable', 'conditions'),
    ...pick(status?.nodeInfo, 'architecture', 'osImage', 'kernelVersion', 'kubeletVersion', 'containerRuntimeVersion'),
  }))
  const podUids = new Set<string | undefined>()
  await add<Pod>('pods', (pod) => {
    podUids.add(pod.metadata?.uid)
    return podSummary(pod)
  })
  await add<Service>('services', ({ spec, status }) => ({
    ...pick(spec, 'type', 'clusterIP', 'ports', 'externalTrafficPolicy', 'internalTrafficPolicy'),
    ...pick(status, 'loadBalancer'),
  }))
  await add<Event>('events', (event) => {
    const { involvedObject: object, reason = '', message } = event
    // The arguments of a deleted pod are unknown, so they could not be removed from a message.
    const isRedactable = redactor.isComplete && (object?.kind !== 'Pod' || podUids.has(object.uid))
    return {
      ...pick(event, 'type', 'reason', 'count', 'lastTimestamp'),
      object: pick(object, 'kind', 'name'),
      message: isRedactable && !applicationOutput.test(reason) ? message : undefined,
    }
  })
  return report
}
