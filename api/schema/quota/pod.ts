import type { ApiObject } from '../../object/object.ts'
import type { Container, Pod, PodAffinityTerm, ScopedResourceSelectorRequirement } from '../generated/types/core-v1.ts'
import { type Amounts, addTo, count, type Sum } from './amounts.ts'
import { type Evaluator, selects } from './evaluator.ts'
import { hasPodLevelResources, podLimits, podRequests } from './pod-resources.ts'

/** Resources whose requests count under their own name, under `requests.` and, of limits, under `limits.` */
const computed = ['cpu', 'memory', 'ephemeral-storage']
const tracked = new Set([
  'count/pods',
  'pods',
  ...computed.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
])
/** Where one of these is limited, every container has to say what it needs: of upstream's oldest rules, and no more. */
const demanded = ['cpu', 'limits.cpu', 'limits.memory', 'memory', 'requests.cpu', 'requests.memory']

const ofDeviceClass = 'deviceclass.resource.kubernetes.io/'

const asPod = (object: ApiObject) => object as unknown as Pod

/** Source: k8s.io/kubernetes/pkg/quota/v1/evaluator/core/pods.go. */
export const podEvaluator: Evaluator = {
  tracks: (limit) =>
    tracked.has(limit) ||
    limit.startsWith('hugepages-') ||
    limit.startsWith('requests.hugepages-') ||
    (limit.startsWith('requests.') && (isExtended(limit) || limit.startsWith(`requests.${ofDeviceClass}`))),
  usageOf(object, nowMs) {
    const pod = asPod(object)
    const usage: Sum = new Map([['count/pods', count(1)]])
    if (isLive(pod, nowMs)) addTo(usage, computeUsage(podRequests(pod), podLimits(pod)))
    return usage
  },
  handles({ subresource, object, current }) {
    if (subresource === 'resize') return true
    if (subresource !== '') return false
    return current === undefined || isTerminating(asPod(object)) !== isTerminating(asPod(current))
  },
  changesWithoutWrite(before, object, nowMs) {
    const [old, pod] = [asPod(before), asPod(object)]
    if (isTerminating(old) !== isTerminating(pod) || (isLive(old, nowMs) && !isLive(pod, nowMs))) return true
    return resourcesGiven(old) !== resourcesGiven(pod)
  },
  isInScope: (scope, object) => isInScope(scope, asPod(object)),
  missing(limits, object) {
    const pod = asPod(object)
    if (hasPodLevelResources(pod)) return ''
    const containers = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])]
    const lacking = demanded
      .filter((name) => limits.includes(name))
      .map((name) => ({ name, by: containers.filter((container) => !says(container, name)) }))
      .filter(({ by }) => by.length > 0)
    if (lacking.length === 0) return ''
    const texts = lacking.map(({ name, by }) => `${name} for: ${[...new Set(by.map((one) => one.name))].sort().join()}`)
    return `must specify ${texts.join('; ')}`
  },
}

function isExtended(name: string): boolean {
  return name.includes('/') && !name.includes('kubernetes.io/')
}

function says({ resources }: Container, limit: string): boolean {
  const [side, name] = limit.startsWith('limits.')
    ? [resources?.limits, limit.slice('limits.'.length)]
    : [resources?.requests, limit.replace('requests.', '')]
  return side?.[name] !== undefined
}

function computeUsage(requests: Amounts, limits: Amounts): Sum {
  const usage: Sum = new Map([['pods', count(1)]])
  for (const [name, amount] of requests) {
    if (computed.includes(name) || name.startsWith('hugepages-'))
      usage.set(name, amount).set(`requests.${name}`, amount)
    else if (isExtended(name) || name.startsWith(ofDeviceClass)) usage.set(`requests.${name}`, amount)
  }
  for (const name of computed) {
    const amount = limits.get(name)
    if (amount) usage.set(`limits.${name}`, amount)
  }
  return usage
}

/** Not so a pod that has ended, or whose node does not end it in time: its owner must be able to make another. */
function isLive({ metadata, status }: Pod, nowMs: number): boolean {
  if (status?.phase === 'Failed' || status?.phase === 'Succeeded') return false
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata ?? {}
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds === undefined) return true
  return nowMs <= Date.parse(deletionTimestamp) + deletionGracePeriodSeconds * 1000
}

function isTerminating({ spec }: Pod): boolean {
  return (spec?.activeDeadlineSeconds ?? -1) >= 0
}

function isInScope(scope: ScopedResourceSelectorRequirement, pod: Pod): boolean {
  const { priorityClassName } = pod.spec ?? {}
  switch (scope.scopeName) {
    case 'Terminating':
      return isTerminating(pod)
    case 'NotTerminating':
      return !isTerminating(pod)
    case 'BestEffort':
      return pod.status?.qosClass === 'BestEffort'
    case 'NotBestEffort':
      return pod.status?.qosClass !== 'BestEffort'
    case 'PriorityClass':
      return selects(scope, priorityClassName ? [priorityClassName] : [])
    case 'CrossNamespacePodAffinity':
      return looksBeyondNamespace(pod)
    default:
      return false
  }
}

function looksBeyondNamespace({ spec }: Pod): boolean {
  const { podAffinity, podAntiAffinity } = spec?.affinity ?? {}
  return [podAffinity, podAntiAffinity].some((affinity) => {
    const terms: (PodAffinityTerm | undefined)[] = [
      ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((weighted) => weighted.podAffinityTerm),
    ]
    return terms.some((term) => term?.namespaces?.length || term?.namespaceSelector !== undefined)
  })
}

/** What containers have while they are resized. */
function resourcesGiven({ status }: Pod): string {
  const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])]
  return JSON.stringify(all.map(({ name, resources }) => [name, resources]))
}
